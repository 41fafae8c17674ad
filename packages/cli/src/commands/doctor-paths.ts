/** The findings of `cairn doctor` on the paths between nodes. */
import type { Outlook, PathCheck } from '@cairn/blocks'
import type { PeerInfo } from '@cairn/client'
import { plural } from '../output/format.ts'
import type { Check } from './doctor-checks.ts'

type NameOf = (id: string) => string

const found = (ok: boolean, message: string): Check => ({ check: 'paths', ok, message })
const because = ({ reason }: PathCheck) => (reason === undefined ? '' : ` (${reason})`)
const pairText = ({ from, to }: PathCheck, nameOf: NameOf) => `${nameOf(from)} and ${nameOf(to)}`

export function pathChecks(
  { paths = [], isPublic }: Pick<Outlook, 'paths' | 'isPublic'>,
  peers: readonly Pick<PeerInfo, 'id' | 'name'>[]
): Check[] {
  const nameOf: NameOf = (id) => peers.find((peer) => peer.id === id)?.name ?? id
  const pairs = (result: PathCheck['result']) => paths.filter((path) => path.result === result)
  const [working, untested] = [pairs('ok'), pairs('untested')]
  const summary = `large packets pass between ${working.length} of ${plural(paths.length, 'pair')} of nodes`
  const gap = `; ${untested.length} not tested, because a node did not answer`
  const passing = working.length === 0 ? [] : [found(true, summary + (untested.length > 0 ? gap : ''))]
  const relayed = working.flatMap((path) =>
    path.via === undefined
      ? []
      : found(true, `${pairText(path, nameOf)} are relayed via ${nameOf(path.via)}${because(path)}`)
  )
  const blackHole = blackHoleChecks(pairs('stalled'), nameOf)
  // The operator cannot repair the lines of strangers.
  if (isPublic) return working.length > 0 ? [...passing, ...relayed] : blackHole
  return [...passing, ...relayed, ...pairs('no-path').map((path) => noPathCheck(path, nameOf)), ...blackHole]
}

function noPathCheck(path: PathCheck, nameOf: NameOf): Check {
  const fix =
    'check that both are running and that no firewall is between them, or add a node that both reach'
  return found(false, `${pairText(path, nameOf)} have no path${because(path)}: ${fix}`)
}

/** The line at fault is that of the node that all stalled pairs have in common. */
function blackHoleChecks(stalled: readonly PathCheck[], nameOf: NameOf): Check[] {
  const [first] = stalled
  if (first === undefined) return []
  const common = [first.from, first.to].filter((id) =>
    stalled.every(({ from, to }) => id === from || id === to)
  )
  const line = common.length > 0 ? `the line of ${common.map(nameOf).join(' or ')}` : 'a line between them'
  const between = stalled.map((path) => pairText(path, nameOf)).join(', and between ')
  const fix = 'Turn on MSS clamping in its router, or lower the MTU of the machine to 1280'
  const cause = `${line} probably drops large packets (an MTU black hole)`
  return [found(false, `only small messages pass between ${between}: ${cause}. ${fix}`)]
}
