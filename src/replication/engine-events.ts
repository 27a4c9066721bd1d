import { Listeners } from '../base/listeners.ts';
import type { AppliedEvents, Engine } from './ports/engine.ts';

/** The part of an engine that the layers above listen to. */
export abstract class EngineEvents<Event> {
  protected readonly listeners = {
    applied: new Listeners<[applied: AppliedEvents<Event>]>(),
    reset: new Listeners<[index: number]>(),
    members: new Listeners<[]>(),
    leader: new Listeners<[leader: number | null]>(),
  };
  readonly onApplied: Engine<unknown, Event>['onApplied'] = (listener) =>
    this.listeners.applied.add(listener);
  readonly onReset: Engine<unknown, Event>['onReset'] = (listener) => this.listeners.reset.add(listener);
  readonly onMembers: Engine<unknown, Event>['onMembers'] = (listener) =>
    this.listeners.members.add(listener);
  readonly onLeader: Engine<unknown, Event>['onLeader'] = (listener) => this.listeners.leader.add(listener);
}
