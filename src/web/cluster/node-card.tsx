/** Metrics and commands of one node. */
import type { JSX } from 'preact';
import type { ClusterState, NodeStatus } from './cluster-state.ts';
import type { NodeCommand } from './commands.ts';
import { bytesText, numberText, spanText } from './format.ts';
import type { NodeInfo } from './node-info.ts';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly node: NodeStatus;
  readonly cluster: ClusterState;
  readonly texts: Catalogue;
  readonly onCommand: (command: NodeCommand) => void;
}

export function NodeCard({ node, cluster, texts, onCommand }: Props): JSX.Element {
  const { id, state, info, host, httpPort } = node;
  const title = `node-${id}`;
  return (
    <li>
      <article class={`card card-${state}`} aria-labelledby={title}>
        <header>
          <h3 id={title}>{texts.node(id)}</h3>
          <span class={`badge badge-${state}`}>{texts.state[state]}</span>
          <span class="address">
            {host}:{httpPort}
          </span>
        </header>
        {node.isUp && info !== null ? null : (
          <p class="quiet">
            {info !== null ? texts.lastKnown : node.isUp ? texts.onlyConnected : texts.noData}
          </p>
        )}
        {info === null ? null : <Metrics node={node} info={info} cluster={cluster} texts={texts} />}
        {info !== null && node.isUp && info.alarms.length > 0 ? (
          <ul class="alarms" aria-label={texts.alarms}>
            {info.alarms.map((alarm) => (
              <li key={alarm}>{alarm}</li>
            ))}
          </ul>
        ) : null}
        <Buttons node={node} cluster={cluster} texts={texts} onCommand={onCommand} />
      </article>
    </li>
  );
}

function Buttons({ node, cluster, texts, onCommand }: Props): JSX.Element {
  const { id, state, isUp, isVoter } = node;
  const button = (kind: Exclude<NodeCommand['kind'], 'add'>, className: string): JSX.Element => (
    <button
      type="button"
      class={className}
      aria-label={`${texts.command[kind]}: ${texts.node(id)}`}
      onClick={() => onCommand({ kind, node: id })}
    >
      {texts.command[kind]}
    </button>
  );
  const isMember = state !== 'observer' && state !== 'founding';
  return (
    <div class="buttons">
      {isUp && isVoter && state !== 'leader' ? button('lead', '') : null}
      {isUp && cluster.isDemo ? button('kill', 'danger') : null}
      {isMember && cluster.voters > 1 ? button('remove', 'plain') : null}
      {isMember && isVoter && !isUp ? button('replace', 'plain') : null}
    </div>
  );
}

function Metrics({
  node,
  info,
  cluster,
  texts,
}: Omit<Props, 'onCommand'> & { readonly info: NodeInfo }): JSX.Element {
  const { metric, code } = texts;
  const { disk, connections, loopDelayMs, memoryBytes, upMs } = info;
  const rows: readonly (readonly [string, string])[] = [
    [metric.lag, lagText(node, texts)],
    [metric.connections, numberText(connections.native + connections.chat, code)],
    [metric.disk, disk === null ? metric.unknown : bytesText(disk.freeBytes, code)],
    [metric.loop, `${numberText(loopDelayMs, code, loopDelayMs < 10 ? 1 : 0)} ms`],
    [metric.memory, bytesText(memoryBytes, code)],
    [metric.uptime, spanText(upMs)],
  ];
  return (
    <>
      <dl class="bars">
        <Bar name={metric.log} value={info.lastIndex ?? info.commitIndex} cluster={cluster} texts={texts} />
        <Bar name={metric.committed} value={info.commitIndex} cluster={cluster} texts={texts} />
        <Bar name={metric.applied} value={info.appliedIndex} cluster={cluster} texts={texts} />
      </dl>
      <dl class="figures">
        {rows.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </>
  );
}

function lagText({ lag, isUp }: NodeStatus, { metric }: Catalogue): string {
  if (!isUp || lag === null) return metric.unknown;
  return lag === 0 ? metric.upToDate : metric.entries(lag);
}

interface BarProps {
  readonly name: string;
  readonly value: number;
  readonly cluster: ClusterState;
  readonly texts: Catalogue;
}

/** Number of log entries that the full width stands for. */
const shownEntries = 200;

function Bar({ name, value, cluster, texts }: BarProps): JSX.Element {
  const missing = Math.max(0, cluster.commitIndex - value);
  const width = Math.max(2, 100 - (100 * missing) / shownEntries);
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        <svg class="bar" viewBox="0 0 100 6" preserveAspectRatio="none" aria-hidden="true" focusable="false">
          <rect class="bar-ground" width="100" height="6" rx="3" />
          <rect class="bar-value" width={width} height="6" rx="3" />
        </svg>
        <span>{numberText(value, texts.code)}</span>
      </dd>
    </div>
  );
}
