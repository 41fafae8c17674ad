/** The button that expels an offline machine from a network of friends. */
import { CairnError } from '@cairn/client'
import { confirmed } from '../controls/dialog.tsx'
import { isOwner, type Peer, peers } from '../state/state.ts'
import { type Result, runTask } from '../state/tasks.ts'
import { connected } from '../state/unlock.ts'
import { nameOf } from '../text/network-map.ts'
import { sentence } from '../text/verdict.ts'

export function Expel({ machine, state }: { machine: Peer; state: string }) {
  if (!isOwner.value || machine.state !== 'dead') return null
  const name = nameOf(machine)
  const ask = async (): Promise<void> => {
    const text =
      `It is ${state}. Expel it only if it is lost or stolen. It loses its access, ` +
      "all earlier invites stop working, and the other machines replace its copies. Its owner's backups stay."
    if (await confirmed({ title: `Expel ${name}?`, text, action: 'Expel' }))
      await runTask(`Expelling ${name}`, () => expel(machine))
  }
  return (
    <button type="button" aria-label={`Expel ${name}`} onClick={ask}>
      Expel
    </button>
  )
}

async function expel(machine: Peer): Promise<Result> {
  const name = nameOf(machine)
  const { nodes } =
    (await connected()
      .admin.expel(machine.id)
      .catch(async (error: unknown) => {
        if (!CairnError.is(error, 'NO_MAJORITY')) throw error
        const warning = { title: 'Most machines do not answer', text: sentence(error.message) }
        const isForced = await confirmed({ ...warning, action: 'Expel anyway' })
        return isForced ? connected().admin.expel(machine.id, { force: true }) : undefined
      })) ?? {}
  if (nodes === undefined) return undefined
  peers.value = peers.value.filter(({ id }) => id !== machine.id)
  const isKnownToAll = nodes.every((node) => node.confirmed)
  const remark = isKnownToAll ? '' : ' Machines that are off trust it until they meet the others.'
  return `Expelled ${name}.${remark}`
}
