/** Graph of the nodes and their connections. */
import type { JSX } from 'preact';
import type { ClusterState, NodeStatus } from './cluster-state.ts';
import { numberText } from './format.ts';
import { canvas, linkOf, nodeRadius, type Point, ringOf } from './layout.ts';
import type { Catalogue } from './texts/en.ts';

interface Props {
  readonly cluster: ClusterState;
  readonly texts: Catalogue;
}

interface PlacedNode {
  readonly node: NodeStatus;
  readonly at: Point;
}

export function Graph({ cluster, texts }: Props): JSX.Element {
  const ring = ringOf(cluster.nodes.length);
  const placed = cluster.nodes.flatMap((node, index): readonly PlacedNode[] => {
    const at = ring[index];
    return at === undefined ? [] : [{ node, at }];
  });
  const description = cluster.nodes
    .map(({ id, state }) => `${texts.node(id)}: ${texts.state[state]}`)
    .join(', ');
  return (
    <svg
      class="graph"
      viewBox={`0 0 ${canvas.width} ${canvas.height}`}
      role="img"
      aria-label={texts.graph(description)}
    >
      {linksOf(placed, cluster.leader).map(({ key, from, to, kind }) => (
        <line key={key} class={`link link-${kind}`} x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
      ))}
      {placed.map((one) => (
        <NodeCircle key={one.node.id} {...one} texts={texts} />
      ))}
    </svg>
  );
}

function NodeCircle({ node, at, texts }: PlacedNode & { readonly texts: Catalogue }): JSX.Element {
  const { id, state, info } = node;
  return (
    <g class={`disc disc-${state}`} transform={`translate(${at.x} ${at.y})`}>
      {state === 'leader' ? <circle class="halo" r={nodeRadius + 9} /> : null}
      <circle class="body" r={nodeRadius} />
      <text class="number" y="12">
        {id}
      </text>
      <text class="word" y={nodeRadius + 26}>
        {texts.state[state]}
      </text>
      {info !== null && node.isUp ? (
        <text class="index" y={nodeRadius + 45}>
          {numberText(info.appliedIndex, texts.code)}
        </text>
      ) : null}
    </g>
  );
}

interface Link {
  readonly key: string;
  readonly from: Point;
  readonly to: Point;
  /** `flow`: replication from the leader; `broken`: to a node that is down; `idle`: no leader. */
  readonly kind: 'flow' | 'broken' | 'idle';
}

function linksOf(placed: readonly PlacedNode[], leader: number | null): readonly Link[] {
  const leading = placed.find(({ node }) => node.id === leader);
  if (leading === undefined) {
    return placed.flatMap((one, index) =>
      placed.slice(index + 1).map((other) => link(one, other, bothUp(one, other) ? 'idle' : 'broken')),
    );
  }
  return placed
    .filter((one) => one !== leading)
    .map((one) => link(leading, one, one.node.isUp && !one.node.isCutOff ? 'flow' : 'broken'));
}

function link(one: PlacedNode, other: PlacedNode, kind: Link['kind']): Link {
  return { key: `${one.node.id}-${other.node.id}`, kind, ...linkOf(one.at, other.at) };
}

function bothUp(one: PlacedNode, other: PlacedNode): boolean {
  return one.node.isUp && other.node.isUp;
}
