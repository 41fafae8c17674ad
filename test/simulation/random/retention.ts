/** Compares the oracle's ledger with what the network lists, and with what it can read after a collection. */
import { isVersionOf } from '../oracle/history.ts'
import { describe, type Entry } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { SECOND } from '../scenario/simulate.ts'
import { download } from './folders.ts'
import { readObject } from './objects.ts'
import { isMadeByUser, isPinOf, listPins, removePin } from './pins.ts'
import { membersOf, type Run } from './run.ts'
import { listTrash, restore } from './trash.ts'

/** Longer than the interval in which a node looks for claims to end. */
const RELEASE_MS = 25 * SECOND

/** Call it while all nodes are connected. The user gives up the pins whose blocks were destroyed. */
export async function checkListed(run: Run, host: Host): Promise<void> {
  const { ledger } = run.oracle
  const pins = await listPins(host)
  const pinsOfOther = run.otherPerson === undefined ? [] : await listPins(run.otherPerson.host)
  const trash = run.trash.size === 0 ? [] : await listTrash(host)
  ledger.reconcile((entry) =>
    entry.type === 'trash entry'
      ? trash.some(({ id }) => id === entry.title)
      : (entry.owner ? pinsOfOther : pins).some((pin) => isPinOf(entry, pin))
  )
  run.failedUnpins.clear()
  for (const pin of pins.filter(isMadeByUser))
    if (ledger.entries.some((entry) => entry.isDestroyed && isPinOf(entry, pin)))
      await removePin(run, host, pin)
}

/** `gc --now` stands in for the grace period. */
export async function collectEverywhere(run: Run): Promise<void> {
  await run.sim.sleep(RELEASE_MS)
  for (const host of membersOf(run))
    if (host.isRunning) await host.cairn('gc --now', { exit: run.isCalm ? 0 : 'any' })
}

/** Two states with one title, which the sides of a partition can choose, are read by their roots. */
function sourceOf(entry: Entry, all: readonly Entry[]): string {
  const { source, content, owner } = entry
  const isAmbiguous = all.some(
    (one) => one.source === source && one.owner === owner && one.content.root !== content.root
  )
  return source === undefined || isAmbiguous ? content.root! : source
}

/** Collects garbage, restores the trash, and then reads all that is owed, as its owner would. */
export async function checkRetained(run: Run, host: Host): Promise<void> {
  const { ledger, histories } = run.oracle
  await collectEverywhere(run)
  ledger.checkIntact()
  for (const entry of ledger.owed)
    if (entry.type === 'trash entry') await restore({ run, host, label: 'the last restore' }, entry)
  const sources = new Set<string>()
  for (const entry of ledger.owed) {
    const source = sourceOf(entry, ledger.entries)
    if (sources.has(`${source} ${entry.content.root}`)) continue
    sources.add(`${source} ${entry.content.root}`)
    const read = await download(run, entry.owner ?? host, source)
    if (typeof read !== 'string' && isVersionOf(entry, read.files)) continue
    const problem = typeof read === 'string' ? `cannot be read: ${read}` : 'has other content'
    throw new Violation('retained data stays', `${describe(entry)} ${problem}`)
  }
  for (const target of histories.keys()) {
    const failure = target.includes('/') ? await readObject(run, host, target) : undefined
    if (failure !== undefined)
      throw new Violation('retained data stays', `${target} cannot be read: ${failure}`)
  }
}
