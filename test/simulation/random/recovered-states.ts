/** The states with which a recovery may continue a name, by docs/operate/disaster-recovery.md. */
import type { Ref } from '@cairn/client'
import { type Content, takeCensus } from '../oracle/census.ts'
import type { Entry } from '../oracle/ledger.ts'
import type { Host } from '../scenario/host.ts'
import { rowsOf } from './json-rows.ts'
import type { Run } from './run.ts'
import { BACKUP } from './steps.ts'

function allowRead({ oracle }: Run, name: string, label: string, content: Content | undefined): void {
  if (content !== undefined) oracle.historyOf(name).begin({ label, content })
}

/**
 * Call it while the split lasts. A node that is no voter of a name may lack its last updates, and
 * recovers the state that it knows. The ledger still owes the later ones, as a fork.
 */
export async function allowStatesOfSmallSide(run: Run): Promise<void> {
  const { splitOff, folders, oracle } = run
  if (splitOff?.isRunning !== true) return
  for (const name of folders.keys()) {
    const { exit, stdout } = await splitOff.cairn(`ref get ${name} --json`, { exit: 'any' })
    const root = exit === 0 ? rowsOf<{ root?: string }>(stdout)[0]?.root : undefined
    if (root !== undefined)
      allowRead(run, name, `the state of ${splitOff.name}`, oracle.histories.get(name)?.contentWith(root))
  }
}

/**
 * Whether a recovery has rightly left this node without the name: it has given up all other nodes, and as no
 * voter it had no record. The other side must still have the name, and says who votes on it.
 */
export async function isUnknownToSmallSide(run: Run, host: Host, name: string): Promise<boolean> {
  const other = run.sim.hosts.find((one) => one !== host && one.isRunning)
  if (host !== run.splitOff || other === undefined) return false
  const { exit, stdout } = await other.cairn(`ref get ${name} --json`, { exit: 'any' })
  const voters = exit === 0 ? rowsOf<Pick<Ref, 'electorate'>>(stdout)[0]?.electorate : undefined
  return voters?.every((voter) => voter.name !== host.name) ?? false
}

/**
 * A backup whose latest state is lost goes back to its newest surviving one. After a split, that may
 * be a state of the losing side, which is newer than what the name had.
 */
export function allowNewestBackup(run: Run, recoveryOutput: string): void {
  const census = takeCensus(run.sim.hosts)
  const hasRoot = (content: Content): boolean => {
    const [root] = census.blocksOf(content)
    return root !== undefined && census.storesWith(root).length > 0
  }
  const survives = ({ type, name, owner, content }: Entry): boolean =>
    type === 'backup state' && name === BACKUP && owner === undefined && hasRoot(content)
  // A state that is not owed, as after the end of a lease, may or may not still be listed.
  const { owed, entries } = run.oracle.ledger
  for (const newest of new Set([owed.findLast(survives), entries.findLast(survives)]))
    if (newest !== undefined && recoveryOutput.includes(`set back to ${newest.title}\n`))
      allowRead(run, BACKUP, newest.label, newest.content)
}
