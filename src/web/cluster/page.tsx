/** The cluster view. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Emblem } from '../views/controls/icons.tsx';
import type { AdminClient } from './admin-client.ts';
import { type ClusterState, mergeReports } from './cluster-state.ts';
import { CommandDialog } from './command-dialog.tsx';
import type { NodeCommand, Outcome } from './commands.ts';
import { numberText } from './format.ts';
import { Graph } from './graph.tsx';
import { buildHistory } from './history.ts';
import { ActionList, entryText, HistoryList } from './history-list.tsx';
import { LoginForm } from './login-form.tsx';
import type { ClusterMonitor, MonitorState } from './monitor.ts';
import { NodeCard } from './node-card.tsx';
import { People } from './people/people-section.tsx';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly monitor: ClusterMonitor;
  readonly texts: Catalogue;
  readonly runCommand: (command: NodeCommand) => Promise<Outcome>;
  readonly logIn: (user: string, password: string) => Promise<string | null>;
  readonly accountClient: AdminClient;
}

export function Page({ monitor, texts, runCommand, logIn, accountClient }: Props): JSX.Element {
  const [state, setState] = useState<MonitorState>(monitor.state);
  const [command, setCommand] = useState<NodeCommand | 'add' | null>(null);
  useEffect(() => monitor.onChange(() => setState(monitor.state)), [monitor]);
  const cluster = mergeReports(state.reports);
  const needsLogin = state.access === 'login' || state.access === 'denied';
  return (
    <>
      <header class="top">
        <Emblem />
        <h1>{cluster === null ? 'Conclave' : texts.title(cluster.name)}</h1>
        <a href="/">{texts.toChat}</a>
      </header>
      <main>
        {needsLogin ? <LoginForm texts={texts} isDenied={state.access === 'denied'} logIn={logIn} /> : null}
        {!needsLogin && cluster === null ? <p class="quiet">{texts.connecting}</p> : null}
        {!needsLogin && cluster !== null ? (
          <>
            <Overview state={state} cluster={cluster} texts={texts} onCommand={setCommand} />
            <People client={accountClient} monitor={monitor} texts={texts} logIn={logIn} />
          </>
        ) : null}
      </main>
      {command === null ? null : (
        <CommandDialog
          command={command}
          texts={texts}
          taken={cluster?.nodes.map(({ id }) => id) ?? []}
          runCommand={runCommand}
          onClose={() => setCommand(null)}
        />
      )}
    </>
  );
}

function Demo({ texts: { demo } }: { readonly texts: Catalogue }): JSX.Element {
  return (
    <section class="panel demo" aria-labelledby="demo-title">
      <h2 id="demo-title">{demo.title}</h2>
      <p>{demo.text}</p>
    </section>
  );
}

interface OverviewProps {
  readonly state: MonitorState;
  readonly cluster: ClusterState;
  readonly texts: Catalogue;
  readonly onCommand: (command: NodeCommand | 'add') => void;
}

function Overview({ state, cluster, texts, onCommand }: OverviewProps): JSX.Element {
  const entries = buildHistory(state.reports, state.actions);
  const [newest] = entries;
  return (
    <>
      <section class="overview" aria-label={texts.overview}>
        <div class="summary">
          <Summary cluster={cluster} texts={texts} />
          <Graph cluster={cluster} texts={texts} />
        </div>
        <div class="side">
          {cluster.isDemo ? <Demo texts={texts} /> : null}
          <HistoryList entries={entries} texts={texts} />
          <ActionList actions={state.actions} texts={texts} />
        </div>
      </section>
      <section aria-labelledby="nodes-title">
        <div class="row">
          <h2 id="nodes-title">{texts.nodes}</h2>
          <button type="button" onClick={() => onCommand('add')}>
            {texts.command.add}
          </button>
        </div>
        <ul class="cards">
          {cluster.nodes.map((node) => (
            <NodeCard key={node.id} node={node} cluster={cluster} texts={texts} onCommand={onCommand} />
          ))}
        </ul>
      </section>
      {/* For screen readers. */}
      <p class="sr-only" role="status">
        {newest === undefined ? '' : entryText(newest, texts)}
      </p>
    </>
  );
}

function Summary({ cluster, texts }: Pick<OverviewProps, 'cluster' | 'texts'>): JSX.Element {
  const { summary, code } = texts;
  const alarmed = cluster.nodes
    .filter(({ isUp, info }) => isUp && info?.alarms[0] !== undefined)
    .map(({ id }) => id);
  const isWhole =
    cluster.leader !== null && !cluster.nodes.some((node) => node.isVoter && (!node.isUp || node.isCutOff));
  const health = !cluster.hasMajority ? 'bad' : isWhole && alarmed.length === 0 ? 'good' : 'warm';
  return (
    <div class={`health health-${health}`}>
      <p class="claim">{summaryText(cluster, texts)}</p>
      <p class="lead">{leaderText(cluster, texts)}</p>
      {alarmed.length > 0 && <p class="lead">{summary.alarms(alarmed)}</p>}
      <dl class="totals">
        <Total value={numberText(cluster.commitIndex, code)} name={summary.committed} />
        <Total
          value={numberText(cluster.subscribers, code)}
          name={summary.subscribers(cluster.subscribers)}
        />
        <Total value={numberText(cluster.accounts, code)} name={summary.accounts} />
      </dl>
    </div>
  );
}

function Total({ value, name }: { readonly value: string; readonly name: string }): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}

function leaderText({ leader, term, hasMajority }: ClusterState, { summary }: Catalogue): string {
  if (leader !== null) return summary.leader(leader, term);
  return hasMajority ? summary.electing : '';
}

function summaryText({ nodes, voters, votersUp, hasMajority }: ClusterState, { summary }: Catalogue): string {
  if (!nodes.some(({ isUp }) => isUp)) return summary.noAnswer;
  if (!hasMajority) return votersUp > voters / 2 ? summary.noLeader : summary.noMajority(votersUp, voters);
  const down = nodes.filter(({ isVoter, isUp }) => isVoter && !isUp).map(({ id }) => id);
  const cutOff = nodes.filter(({ isVoter, isCutOff }) => isVoter && isCutOff).map(({ id }) => id);
  const sentences = [
    ...(down.length > 0 ? [summary.down(down)] : []),
    ...(cutOff.length > 0 ? [summary.cutOff(cutOff)] : []),
  ];
  if (sentences.length === 0) return summary.allUp(voters);
  const working = votersUp - cutOff.length;
  return [...sentences, ...(working > voters / 2 ? [summary.continues(working, voters)] : [])].join(' ');
}
