/** Changes and looks up a chat state by names. Each function throws if that fails. */
import assert from 'node:assert/strict';
import type { Command } from '../../../../src/chat/commands/registry.ts';
import { said, type World } from '../../../chat/support/world.ts';

export const idOf = (world: World, name: string) =>
  world.machine.accountByName(name)?.id ?? assert.fail(`no account ${name}`);

export const groupOf = (world: World, name: string) =>
  world.machine.groupByName(name) ?? assert.fail(`no group ${name}`);

export const messageOf = (world: World, group: string, sequence: number) =>
  world.history(groupOf(world, group).id)[sequence - 1] ?? assert.fail(`no message ${sequence}`);

export function act(world: World, name: string | null, ...commands: readonly Command[]): void {
  for (const command of commands) {
    const answer = world.raw(command, name === null ? null : idOf(world, name));
    assert.ok(answer.result.ok, `${command.kind}: ${said(answer)}`);
  }
}
