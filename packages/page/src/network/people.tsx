/** The people of a network of friends: their space, their last contact, and when their machines were on. */
import { type PersonUsage, personName, personUsageText, quotaText, sized } from '@cairn/core'
import { useLoaded } from '../controls/action.tsx'
import { api } from '../state/api.ts'
import { type Peer, peers, status } from '../state/state.ts'
import { stateText } from '../text/network-map.ts'
import { printable } from '../text/printable.ts'
import { ago } from '../text/times.ts'
import { Expel } from './expel.tsx'
import { UptimeLegend, UptimeStrip } from './uptime-strip.tsx'

/** The answer of `GET /v1/nodes/uptime`. */
interface Uptime {
  startMs: number
  nodes: { id: string; hours: string }[]
}

/**
 * The strips gain one symbol an hour, so they are loaded this rarely, ms, and when a machine comes or goes.
 */
const RELOAD_MS = 10 * 60_000

const isOnline = ({ state }: Peer): boolean => state !== 'dead' && state !== 'left'

export function People() {
  const { people, quota } = status.value ?? {}
  const round = Math.floor(performance.now() / RELOAD_MS)
  const connections = peers.value.map(({ state, connected }) => `${state} ${connected}`).join()
  const { value: uptime, failure } = useLoaded(
    async () => people && (await api<Uptime>('GET', 'nodes/uptime')),
    [round, connections, people === undefined]
  )
  if (people === undefined || quota === undefined) return null
  const rank = (person: PersonUsage) => `${person.isSelf ? 0 : 1} ${personName(person)}`
  return (
    <section class="card" aria-labelledby="people">
      <div class="toolbar">
        <h2 id="people">People</h2>
        <span class="soft small quota">Your quota: {quotaText(quota)}</span>
      </div>
      {failure}
      <ul>
        {people
          .filter((person) => !isFormer(person))
          .toSorted((a, b) => rank(a).localeCompare(rank(b)))
          .map((person) => (
            <Person key={person.nodes[0]?.id} person={person} uptime={uptime} />
          ))}
      </ul>
      <Former people={people.filter(isFormer)} />
      {(uptime?.nodes.length ?? 0) > 0 && <UptimeLegend />}
    </section>
  )
}

function isFormer({ isSelf, nodes, offeredBytes }: PersonUsage): boolean {
  const isMember = (id: string) => peers.value.some((peer) => peer.id === id && peer.state !== 'left')
  return !isSelf && offeredBytes === 0 && !nodes.some(({ id }) => isMember(id))
}

/** The keys that a person has replaced are among them, so they are not listed as people. */
function Former({ people }: { people: readonly PersonUsage[] }) {
  const bytes = people.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0)
  if (bytes === 0) return null
  const names = new Set(people.flatMap(({ nodes }) => nodes.map(({ name }) => printable(name))))
  return (
    <p class="person soft small">
      Data of former machines and replaced keys ({[...names].join(', ')}) still uses {sized(bytes)} with all
      copies.
    </p>
  )
}

function contactText(machines: readonly Peer[]): string {
  if (machines.some(isOnline)) return 'Online now'
  const agoMs = Math.min(...machines.map(({ goneMs = Number.POSITIVE_INFINITY }) => goneMs))
  if (Number.isFinite(agoMs)) return `Last contact ${ago(agoMs)}`
  return 'No recent contact'
}

function Person({ person, uptime }: { person: PersonUsage; uptime: Uptime | undefined }) {
  const name = printable(personName(person))
  const machines = person.nodes.flatMap(({ id }) => peers.value.find((peer) => peer.id === id) ?? [])
  return (
    <li class="person" aria-label={name}>
      <header>
        <h3>{name}</h3>
        <span class="soft small">{contactText(machines)}</span>
      </header>
      <div class="person-row">
        <p class="soft small">{personUsageText(person)}</p>
        {person.offeredBytes > 0 && (
          <progress
            aria-label={`Space used by ${name}`}
            value={person.usedBytes ?? 0}
            max={person.offeredBytes}
          />
        )}
      </div>
      <ul>
        {person.nodes.map(({ id, name }) => {
          const machine = machines.find((peer) => peer.id === id)
          const state = machine ? stateText(machine, Date.now()) : 'gone'
          const hours = uptime?.nodes.find((node) => node.id === id)?.hours
          return (
            <li key={id} class="person-row">
              <p class="small">
                {printable(name)} <span class="soft">{state}</span>{' '}
                {machine && <Expel machine={machine} state={state} />}
              </p>
              {uptime && hours && (
                <UptimeStrip name={printable(name)} startMs={uptime.startMs} hours={hours} />
              )}
            </li>
          )
        })}
      </ul>
    </li>
  )
}
