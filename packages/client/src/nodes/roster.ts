/**
 * The nodes of a client, their health and their ranking. A node that is down stays so until it has answered
 * a probe in the background, so it delays the caller only once. Learned members serve only while the given
 * node is down: any answer of that node, even an error, is the client's answer.
 */
import { CairnError } from '@cairn/core'
import { compressionFor } from '#compression'
import { createLiveness, type Liveness } from './liveness.ts'
import {
  authenticate,
  MEMBERS_PATH,
  type Member,
  type MemberList,
  usableMembers,
  type Verify
} from './members.ts'
import type { NodeAt } from './node-at.ts'

/** Time limit of a proof, of the list of members and of a probe of a node that is down, ms. */
const CHECK_MS = 3_000
/** Refresh interval of the list of members, ms. */
const REFRESH_MS = 60_000
/** Validity of a member's proof, ms. It is short, because another process may take over the port. */
const PROOF_MS = 1_000

/** The requests that the roster makes itself. None of them is watched, or waits for a proof. */
export interface RosterRequests {
  health(node: NodeAt, signal: AbortSignal): Promise<{ ok: boolean }>
  json(node: NodeAt, path: string, signal: AbortSignal): Promise<unknown>
}

export interface Roster {
  ranked(): NodeAt[]
  /** Undefined for a node that is not the client's, such as a holder that it reads directly. */
  livenessOf(node: NodeAt): Liveness | undefined
  isDown(node: NodeAt): boolean
  setDown(node: NodeAt): void
  setAlive(node: NodeAt): void
  /** The time since the node's last answer, ms. */
  silenceOf(node: NodeAt): number
  /** Undefined if the node may be sent the token at once. @throws CairnError UNREACHABLE */
  admit(node: NodeAt, signal: AbortSignal | undefined): Promise<void> | undefined
  /** Asks the node for the members, if that is due. Never rejects. */
  learnFrom(node: NodeAt, signal: AbortSignal | undefined): Promise<void> | undefined
}

interface Entry {
  readonly node: NodeAt
  /** Set for a learned node. */
  readonly member: Member | undefined
  readonly liveness: Liveness
  isDown: boolean
  answeredMs: number
  /** When a node that is down may be probed again. */
  recheckMs: number
  provenUntilMs: number
}

/** @param verify set if the client learns members, for which it must have exactly one node */
export function createRoster(nodes: readonly NodeAt[], requests: RosterRequests, verify?: Verify): Roster {
  const entries = new WeakMap<NodeAt, Entry>()
  const configured = nodes.map((node) => addEntry(node, undefined))
  const first = configured[0] as Entry
  let learned: Entry[] = []
  let refreshMs = 0

  function addEntry(node: NodeAt, member: Member | undefined): Entry {
    const liveness = createLiveness({
      probe: (signal) => requests.health(node, signal),
      others: () =>
        [...configured, ...learned]
          .filter((other) => other !== entry)
          .map((other) => (signal) => check(other, signal))
    })
    const never = Number.NEGATIVE_INFINITY
    const entry: Entry = {
      node,
      member,
      liveness,
      isDown: false,
      answeredMs: never,
      recheckMs: never,
      provenUntilMs: never
    }
    entries.set(node, entry)
    return entry
  }

  /** Resolves if the node could serve a request. */
  async function check(entry: Entry, signal: AbortSignal): Promise<void> {
    const { node, member } = entry
    if (member !== undefined && verify !== undefined) {
      const anonymous = { ...node, token: undefined }
      await authenticate(member, (path) => requests.json(anonymous, path, signal), verify)
      entry.provenUntilMs = performance.now() + PROOF_MS
    } else if (!(await requests.health(node, signal)).ok) throw new Error(`${node.url} is not healthy`)
    setAlive(entry)
  }

  function setAlive(entry: Entry): void {
    entry.isDown = false
    entry.answeredMs = performance.now()
    entry.node.hasAnswered = true
    entry.liveness.answered()
  }

  function setDown(entry: Entry): void {
    const wasUp = !entry.isDown
    entry.isDown = true
    entry.provenUntilMs = Number.NEGATIVE_INFINITY
    entry.recheckMs = performance.now() + CHECK_MS
    if (entry !== first || !wasUp) return
    // All at once, so that the members which this machine cannot reach cost one timeout together.
    for (const other of learned) {
      other.isDown = false
      checkInBackground(other)
    }
  }

  function checkInBackground(entry: Entry): void {
    const startedMs = performance.now()
    entry.recheckMs = startedMs + CHECK_MS
    check(entry, AbortSignal.timeout(CHECK_MS)).catch(() => {
      if (entry.answeredMs < startedMs) entry.isDown = true
    })
  }

  async function learn(entry: Entry, signal: AbortSignal): Promise<void> {
    refreshMs = performance.now() + CHECK_MS
    try {
      const list = (await requests.json(entry.node, MEMBERS_PATH, signal)) as MemberList
      learned = usableMembers(first.node.url, list).map(entryOf)
      if (entry === first) first.node.id = list.id
    } catch (error) {
      // The request beside this one reports any failure. A node of an older release lacks the route.
      if (signal.aborted || CairnError.is(error, 'UNREACHABLE')) return
    }
    refreshMs = performance.now() + REFRESH_MS
  }

  function entryOf(member: Member): Entry {
    const { id, url } = member
    const known = learned.find((entry) => entry.member?.id === id && entry.member.url === url)
    const { token } = first.node
    const node = { url, token, avoidUntilMs: 0, hasAnswered: false, compression: compressionFor(url) }
    return known ?? addEntry(node, member)
  }

  const withEntry = <T>(node: NodeAt, use: (entry: Entry) => T): T | undefined => {
    const entry = entries.get(node.sameAs ?? node)
    return entry && use(entry)
  }
  return {
    ranked() {
      const nowMs = performance.now()
      const candidates = first.isDown ? [...configured, ...learned] : configured
      if (candidates.length === 1) return [first.node]
      for (const entry of candidates) if (entry.isDown && nowMs >= entry.recheckMs) checkInBackground(entry)
      const members = first.isDown ? learned.filter(({ isDown }) => !isDown) : []
      const avoided = ({ node }: Entry): number => (node.avoidUntilMs > nowMs ? node.avoidUntilMs : 0)
      return (members.length > 0 ? members : configured)
        .toSorted((a, b) => Number(a.isDown) - Number(b.isDown) || avoided(a) - avoided(b))
        .map(({ node }) => node)
    },
    livenessOf: (node) => withEntry(node, ({ liveness }) => liveness),
    isDown: (node) => withEntry(node, ({ isDown }) => isDown) === true,
    setDown: (node) => withEntry(node, setDown),
    setAlive: (node) => withEntry(node, setAlive),
    silenceOf: (node) => performance.now() - (withEntry(node, ({ answeredMs }) => answeredMs) ?? 0),
    admit: (node, signal) =>
      withEntry(node, (entry) => {
        const isAdmitted = entry.member === undefined || performance.now() < entry.provenUntilMs
        return isAdmitted ? undefined : check(entry, withinCheckTime(signal))
      }),
    learnFrom: (node, signal) =>
      withEntry(node, (entry) => {
        const isDue = verify !== undefined && performance.now() >= refreshMs
        return isDue ? learn(entry, withinCheckTime(signal)) : undefined
      })
  }
}

function withinCheckTime(signal: AbortSignal | undefined): AbortSignal {
  const timeout = AbortSignal.timeout(CHECK_MS)
  return signal === undefined ? timeout : AbortSignal.any([signal, timeout])
}
