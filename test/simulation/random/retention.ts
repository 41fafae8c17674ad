/** Compares the oracle's ledger with what the network lists, and with what it can read after a collection. */
import { isVersionOf } from '../oracle/history.ts'
import { describe } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { SECOND } from '../scenario/simulate.ts'
import { download } from './folders.ts'
import { isMadeByUser, isPinOf, listPins, removePin } from './pins.ts'
import { membersOf, type Run } from './run.ts'

/** Longer than the interval in which a node looks for claims to end. */
const RELEASE_MS = 25 * SECOND

/** Call it while all nodes are connected. The user gives up the pins whose blocks were destroyed. */
export async function checkListed(run: Run, host: Host): Promise<void> {
  const { ledger } = run.oracle
  const listed = await listPins(host)
  ledger.reconcile((entry) => listed.some((pin) => isPinOf(entry, pin)))
  run.failedUnpins.clear()
  for (const pin of listed.filter(isMadeByUser))
    if (ledger.entries.some((entry) => entry.isDestroyed && isPinOf(entry, pin)))
      await removePin(run, host, pin)
}

/** `gc --now` stands in for the grace period. */
export async function collectEverywhere(run: Run): Promise<void> {
  await run.sim.sleep(RELEASE_MS)
  for (const host of membersOf(run)) await host.cairn('gc --now')
}

/** Collects garbage, and then reads all that is owed. A backup state is read by its title, as users do. */
export async function checkRetained(run: Run, host: Host): Promise<void> {
  await collectEverywhere(run)
  run.oracle.ledger.checkIntact()
  const sources = new Set<string>()
  for (const entry of run.oracle.ledger.owed) {
    const source = entry.type === 'backup state' ? entry.title! : entry.content.root!
    if (sources.has(`${source} ${entry.content.root}`)) continue
    sources.add(`${source} ${entry.content.root}`)
    const read = await download(run, host, source)
    if (typeof read !== 'string' && isVersionOf(entry, read.files)) continue
    const problem = typeof read === 'string' ? `cannot be read: ${read}` : 'has other content'
    throw new Violation('retained data stays', `${describe(entry)} ${problem}`)
  }
}
