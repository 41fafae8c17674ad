/**
 * The first start, which `cairn open` offers in a browser. It takes the steps of `cairn join` or
 * `cairn start --friends`, `cairn key phrase` or `cairn key recover`, and `cairn service install`.
 *
 * The encryption key is stored before the node starts. However the start is interrupted, a data directory
 * that has a network therefore has the key whose phrase the person has on paper.
 */
import { hostname } from 'node:os'
import type { FirstStartChoice, FirstStartDefaults, FirstStartWarning } from '@cairn/blocks'
import { diskSpace } from '@cairn/blocks/node'
import { phraseOf, secretOf } from '@cairn/client'
import { CairnError, MEMBER_LIMITS } from '@cairn/core'
import { assetOf, type FirstStartSteps } from '@cairn/gateway'
import { defaultCapacity, inviteExpiryMs, parseInvite } from '@cairn/node'
import { ensureRunning, startDetached, untilRunning } from '../local/background.ts'
import { hasNetwork } from '../local/bootstrap.ts'
import { installDesktopEntry } from '../local/desktop-entry.ts'
import { inviteIn } from '../local/find-network.ts'
import { describeFailure, EXIT } from '../output/failure.ts'
import { size } from '../output/format.ts'
import { isPortFree, portIn, publicAddress } from '../session/addresses.ts'
import { findTargets } from '../session/home.ts'
import { clientOf } from '../session/host.ts'
import { hasOwnData } from '../session/own-data.ts'
import { newSecret, readSecret, recordPhraseSeen, removeSecret, writeSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { installAutostart } from './autostart.ts'
import { renewAfterRecovery } from './key-leases.ts'
import { stopNode } from './stop.ts'

/** A founder takes the first of these ports that is free. The manual uses 4001 throughout. */
const NODE_PORTS = Array.from({ length: 100 }, (_, i) => 4_001 + i)
/** The wait for a node that the init system starts, ms. A new node is up in seconds. */
const AUTOSTART_MS = 30_000

export async function firstStartSteps(session: Session): Promise<Omit<FirstStartSteps, 'link'>> {
  const { home, settings } = session
  const secret = (await readSecret(home)) ?? newSecret()
  const defaults: FirstStartDefaults = {
    name: settings.name ?? hostname().replace(/\..*/, ''),
    capacityBytes: settings.capacity ?? (await defaultCapacity(home)),
    freeBytes: (await diskSpace(home)).available,
    port: portIn(settings.listen) ?? (await freeNodePort()),
    phrase: phraseOf(secret)
  }
  const planOf = async (choice: FirstStartChoice): Promise<StartPlan> => {
    const { available } = await diskSpace(home)
    if (choice.capacityBytes > available)
      throw new CairnError('BAD_REQUEST', `this disk has only ${size(available)} free; offer less`)
    const command = await startCommandOf(choice, {
      port: defaults.port,
      isConfigured: settings.listen !== undefined
    })
    return { ...command, secret: choice.type === 'replace' ? secretOf(choice.phrase) : secret }
  }
  return {
    defaults,
    check: async (choice) => void (await planOf(choice)),
    async start(choice) {
      await startNode(session, await planOf(choice))
      return await optionalSteps(session, choice)
    }
  }
}

interface StartCommand {
  args: string[]
  /** Keeps the invite out of the process list. */
  stdin?: string
}

type StartPlan = StartCommand & { secret: Uint8Array }

async function freeNodePort(): Promise<number> {
  for (const port of NODE_PORTS) if (await isPortFree(port)) return port
  throw new CairnError('PORT_IN_USE', `the ports from ${NODE_PORTS[0]} to ${NODE_PORTS.at(-1)} are in use`)
}

/**
 * @param listening the port that the page has shown, and whether it is that of `cairn.toml`
 * @throws CairnError BAD_INVITE, BAD_REQUEST
 */
export async function startCommandOf(
  choice: FirstStartChoice,
  listening: { port: number; isConfigured: boolean }
): Promise<StartCommand> {
  const machine = [`--name=${choice.name}`, `--capacity=${choice.capacityBytes}B`]
  if (choice.type !== 'found')
    return { args: ['join', '-', ...machine], stdin: await inviteOf(choice.invite) }
  const args = ['start', '--friends', ...machine]
  if (choice.address === '')
    return { args: listening.isConfigured ? args : [...args, `--listen=${listening.port}`] }
  const { advertise, port } = publicAddress(choice.address, listening.port)
  return { args: [...args, `--listen=${port}`, `--advertise=${advertise}`] }
}

/** Only an invite is accepted. `cairn join` would also read a file, or ask DNS. */
async function inviteOf(message: string): Promise<string> {
  const invite = await inviteIn(message)
  if (parseInvite(invite).network === undefined)
    throw new CairnError('BAD_INVITE', 'not an invite: its end is missing')
  if (Date.now() >= (inviteExpiryMs(invite) ?? Infinity))
    throw new CairnError('WRONG_SECRET', 'the invite has expired')
  return invite
}

async function startNode({ home, signal }: Session, { args, stdin, secret }: StartPlan): Promise<void> {
  if (await hasNetwork(home)) {
    throw new CairnError('LOCKED', 'Cairn has been set up on this computer meanwhile; open it again')
  }
  const hadSecret = (await readSecret(home)) !== undefined
  await writeSecret(home, secret)
  try {
    await startDetached(home, [...args, '--home', home], { signal, stdin })
  } catch (error) {
    const mayStillJoin = signal.aborted || CairnError.is(error, 'TIMEOUT')
    // The key has encrypted nothing, and would keep the person from trying another phrase.
    if (!hadSecret && !mayStillJoin && !(await hasNetwork(home))) await removeSecret(home)
    throw error
  }
  await recordPhraseSeen(home)
}

/** The node runs by now, so a failure is only a warning. */
async function optionalSteps(session: Session, choice: FirstStartChoice): Promise<FirstStartWarning[]> {
  const { home, signal } = session
  const warnings: FirstStartWarning[] = []
  const attempt = (step: FirstStartWarning['step'], run: () => Promise<void>) =>
    run().catch((error: unknown) => {
      signal.throwIfAborted()
      warnings.push({ step, reason: describeFailure(error).message })
    })
  if (choice.addsDesktopEntry)
    await attempt('desktop-entry', async () => installDesktopEntry(home, (await assetOf('icon.svg')).text))
  if (choice.type !== 'found') {
    await attempt('name', async () => {
      const name = await renameIfTaken(session)
      if (name === undefined) return
      const reason = `another computer is called ${choice.name}, so this one is called ${name}`
      warnings.push({ step: 'name', reason })
    })
    await ensureRunning(home, signal)
  }
  if (choice.type === 'replace') {
    await attempt('recovery', async () => {
      await recover(session.renewed())
      if (!(await hasOwnData(await session.renewed().client(), signal)))
        warnings.push({ step: 'phrase', reason: 'no online computer has a name or pin of this key' })
    })
  }
  if (choice.startsAtLogin) {
    await attempt('login', async () => {
      await installAutostart(session)
      if ((await untilRunning(home, { limitMs: AUTOSTART_MS, signal })) === undefined)
        throw new CairnError('TIMEOUT', 'the service was installed, but has not started the node')
    })
    await ensureRunning(home, signal)
  }
  return warnings
}

/**
 * Only a member learns the names of the others, so a node whose name is taken restarts with another.
 * @returns the new name
 */
async function renameIfTaken(session: Session): Promise<string | undefined> {
  const { home, signal } = session
  const targets = await findTargets(home, []) // ignores CAIRN_NODE
  const client = await clientOf(targets, { trust: await session.trust() })
  const [{ name: chosen }, peers] = await Promise.all([client.node(), client.peers()])
  const taken = peers.flatMap((peer) => (peer.self ? [] : (peer.name ?? [])))
  const name = freeNodeName(chosen, taken)
  if (name === chosen) return undefined
  await stopNode(session, targets)
  await startDetached(home, ['start', `--name=${name}`, '--home', home], { signal })
  return name
}

/** `bob`, or `bob-2` if that is taken. */
export function freeNodeName(chosen: string, taken: readonly string[]): string {
  let name = chosen
  for (let count = 2; taken.includes(name); count++) {
    const suffix = `-${count}`
    name = chosen.slice(0, MEMBER_LIMITS.nameChars - suffix.length).replace(/\p{Surrogate}$/u, '') + suffix
  }
  return name
}

async function recover(session: Session): Promise<void> {
  const reasons: string[] = []
  const out = { ...session.out, warn: (text: string) => void reasons.push(text) }
  if ((await renewAfterRecovery({ ...session, out })) !== EXIT.ok)
    throw new CairnError('UNREACHABLE', reasons.join('\n'))
}
