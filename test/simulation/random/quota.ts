/** A full quota among friends. Writes may be refused meanwhile, but must leave what is stored as it is. */
import { createRandom } from '../machine/random.ts'
import { tryCommand } from './commands.ts'
import { EXIT } from './exit-codes.ts'
import { putWithoutName } from './pins.ts'
import { collectEverywhere } from './retention.ts'
import type { Writer } from './write.ts'

/** With these, the 11 MB that a small node buys are filled to within a few files. */
const FILLERS = [
  ...[8, 2, 1, 1].map((files) => ({ files, bytes: 1024 * 1024 })),
  ...[512, 256, 128, 64, 32, 16].map((kibibytes) => ({ files: 1, bytes: kibibytes * 1024 }))
]

export async function fillQuota(writer: Writer): Promise<void> {
  const random = createRandom(writer.label)
  for (const { files, bytes } of FILLERS) {
    const entries = Array.from({ length: files }, (_, i) => [`filler${i}`, random.bytes(bytes)])
    const pin = await putWithoutName(writer, Object.fromEntries(entries))
    if (pin !== undefined) writer.run.fillers.push(pin)
  }
}

/** A pin whose removal fails stays on the list, for the next attempt. */
export async function freeQuota({ run, host }: Writer): Promise<void> {
  const fillers = run.fillers.splice(0)
  for (const pin of fillers) {
    run.oracle.ledger.release((entry) => entry === pin)
    const { exit } = await tryCommand(host, `pin rm ${pin.content.root} --all --permanent`)
    if (exit !== 0 && exit !== EXIT.notFound) run.fillers.push(pin)
  }
  if (fillers.length > 0) await collectEverywhere(run)
}
