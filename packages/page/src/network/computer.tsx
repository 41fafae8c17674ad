/** Dialog that changes the answers of the first start: the name, space and address of this computer. */
import { MEMBER_LIMITS } from '@cairn/core'
import { Settings } from 'lucide'
import { type Fields, useLoaded } from '../controls/action.tsx'
import { Dialog, openDialog } from '../controls/dialog.tsx'
import type { Action } from '../controls/menu.tsx'
import { local } from '../state/local.ts'
import type { Report } from '../state/tasks.ts'
import type { Computer, LocalCalls } from '../text/local-calls.ts'

const GB = 1e9
/** The wait for the restart, ms. A running backup gets a few seconds to stop. */
const RESTART_MS = 120_000
const POLL_MS = 500

export const COMPUTER_SETTINGS: Action = {
  label: 'Settings of this computer',
  icon: Settings,
  run: () => openDialog(<ComputerDialog />)
}

/** Resolves once the node runs with the change. */
export async function configure(change: LocalCalls['configure']['request']): Promise<void> {
  const before = await local('computer', {})
  await local('configure', change)
  const { runId, ...after } = await restarted(before)
  if (Object.entries(after).every(([key, value]) => before[key as keyof Computer] === value))
    throw new Error('nothing has changed. Cairn runs with its earlier settings')
}

async function restarted({ runId }: Computer): Promise<Computer> {
  const signal = AbortSignal.timeout(RESTART_MS)
  while (!signal.aborted) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    // The node does not answer while it restarts.
    const [answer] = await Promise.allSettled([local('computer', {}, signal)])
    if (answer.status === 'fulfilled' && answer.value.runId !== runId) return answer.value
  }
  throw new Error('Cairn has not started again. Start it, from the applications menu if it is there')
}

function ComputerDialog() {
  const { value: now, failure } = useLoaded(() => local('computer', {}), [])
  const submit = async (field: Fields, report: Report): Promise<void> => {
    const [name, address] = [field('name'), field('address')]
    const capacityBytes = Math.round(Number(field('space')) * GB)
    const change = {
      ...(name !== now?.name && { name }),
      ...(capacityBytes !== now?.capacityBytes && { capacityBytes }),
      ...(address !== now?.address && { address })
    }
    if (Object.keys(change).length === 0) return
    report('Restarting Cairn…')
    await configure(change)
  }
  return (
    <Dialog title={COMPUTER_SETTINGS.label} action="Save and restart" isDisabled={!now} submit={submit}>
      {failure}
      {now && (
        <>
          <label>
            Name
            <input name="name" defaultValue={now.name} maxLength={MEMBER_LIMITS.nameChars} required />
          </label>
          <label>
            Space to offer, in GB
            <input
              name="space"
              type="number"
              min={0}
              step="any"
              defaultValue={`${now.capacityBytes / GB}`}
              required
            />
          </label>
          <label>
            Address (optional)
            <input
              name="address"
              defaultValue={now.address}
              placeholder="home.example.org"
              spellcheck={false}
            />
          </label>
          <p class="soft small">
            To be reached from behind a router, forward TCP port {now.port} to this computer, and enter the
            router's public name or address.
          </p>
        </>
      )}
    </Dialog>
  )
}
