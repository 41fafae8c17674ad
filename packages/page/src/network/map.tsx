/**
 * The network map: the nodes by site, the paths from the selected node, and repair. Drawing the paths of one
 * node at a time keeps it readable at any size. Every line is also stated in words, and no meaning depends on
 * colour.
 */
import { counted } from '@cairn/core'
import {
  ArrowDownToLine,
  Check,
  CircleHelp,
  House,
  type IconNode,
  Moon,
  Server,
  ServerOff,
  Waypoints
} from 'lucide'
import { useState } from 'preact/hooks'
import { Icon } from '../controls/icon.tsx'
import { type Peer, peers } from '../state/state.ts'
import { useTraffic } from '../state/traffic.ts'
import {
  columnsOf,
  linesOf,
  type MapNode,
  nameOf,
  pathText,
  perSecond,
  stateText,
  type Traffic
} from '../text/network-map.ts'
import { printable } from '../text/printable.ts'
import { Legend, MapLines } from './map-lines.tsx'

/** With more nodes than this, each gets one line of text instead of two. */
const SPACIOUS_MAX = 12

/** What each labelled node holds, by id. */
type Labels = ReadonlyMap<string, string>

export function NetworkMap({ labels }: { labels?: Labels }) {
  const [selected, select] = useState<string>()
  const origin = peers.value.find(({ id }) => id === selected) ?? peers.value.find(({ self }) => self)
  return origin === undefined ? null : <MapFrom origin={origin} labels={labels} select={select} />
}

interface MapProps {
  origin: Peer
  labels: Labels | undefined
  select(id: string): void
}

function MapFrom(props: MapProps) {
  const { origin } = props
  const nodes = peers.value
  const { traffic, error } = useTraffic(origin.id)
  const isDense = nodes.length > SPACIOUS_MAX
  const isUnreported = error !== undefined || (traffic !== undefined && traffic.paths === undefined)
  return (
    <section class={`card map ${isDense ? 'dense' : ''}`} aria-label="Map of the network">
      <div class="toolbar">
        <p role="status">
          <strong>
            {isUnreported ? `${nameOf(origin)} does not report its paths` : `Paths from ${nameOf(origin)}`}
          </strong>
          {nodes.length > 1 && <small>Round trip and rate. Select a node to see its own.</small>}
        </p>
        <Legend />
      </div>
      <div class="sites">
        {columnsOf(nodes).map((sites, index) => (
          <div key={index} class="column">
            {sites.map(({ key, name, nodes: members }) => (
              <div key={key} class={name === undefined ? 'site' : 'site named'}>
                {name !== undefined && (
                  <p>
                    <Icon of={House} />
                    {printable(name)}
                  </p>
                )}
                <ul aria-label={name}>
                  {members.map((node) => (
                    <NodeBox key={node.id} {...props} node={node} traffic={traffic} />
                  ))}
                </ul>
              </div>
            ))}
          </div>
        ))}
        <MapLines isDense={isDense} lines={traffic === undefined ? [] : linesOf(nodes, origin.id, traffic)} />
      </div>
    </section>
  )
}

const ICONS: Partial<Record<Peer['state'], IconNode>> = {
  suspect: CircleHelp,
  dead: ServerOff,
  left: ServerOff
}

function NodeBox({
  node,
  origin,
  traffic,
  labels,
  select
}: MapProps & { node: MapNode; traffic: Traffic | undefined }) {
  const { id, state, self } = node
  const isRelay = peers.value.some(({ relays }) => relays?.includes(id))
  const repair = traffic?.repairs.find((one) => one.id === id)
  const sources = peers.value.filter((peer) => repair?.sources.some((source) => source.peer === peer.id))
  const nodeLabel = labels?.get(id)
  return (
    <li>
      <button
        type="button"
        class={`node ${node.asleep ? 'asleep' : state} ${nodeLabel === undefined ? '' : 'marked'}`}
        data-node={id}
        aria-pressed={id === origin.id}
        onClick={() => select(id)}
      >
        <Icon of={node.asleep ? Moon : (ICONS[state] ?? (isRelay ? Waypoints : Server))} />
        <span class="title">
          <strong>{nameOf(node)}</strong>
          {self && <span class="badge">this node</span>}
          {isRelay && <span class="badge">relay</span>}
          {nodeLabel !== undefined && (
            <span class="badge holds">
              <Icon of={Check} />
              {nodeLabel}
            </span>
          )}
          {repair && (
            <span class="badge repairs" title={`Repairing from ${sources.map(nameOf).join(', ')}`}>
              <Icon of={ArrowDownToLine} />
              <span>repair </span>
              {perSecond(repair.bytesPerSecond)}
            </span>
          )}
        </span>
        <small>{captionOf(node, origin, traffic?.paths)}</small>
      </button>
    </li>
  )
}

function captionOf(node: MapNode, origin: MapNode, paths: Traffic['paths']): string {
  if (node.state !== 'alive' || paths === undefined) return stateText(node, Date.now())
  if (node.id === origin.id) return counted(paths.length, 'connection')
  const path = paths.find(({ to }) => to === node.id)
  return path === undefined ? 'online, not connected' : pathText(path, peers.value)
}
