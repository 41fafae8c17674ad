/** The calls with which a browser corrects the answers of the first start. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import type { BackupHost } from '@cairn/backup'
import { hideName } from '@cairn/blocks'
import { diskSpace } from '@cairn/blocks/node'
import { secretOf } from '@cairn/client'
import { CairnError, isPersonal, omitUndefined } from '@cairn/core'
import type { LocalCallTable } from '@cairn/gateway/local'
import type { NodeOptions } from '@cairn/node'
import { savedSettings } from '@cairn/node'
import { size } from '../output/format.ts'
import { isLoopbackOnly, isPortFree, portIn, publicAddress } from '../session/addresses.ts'
import { keyIds } from '../session/keys.ts'
import { isKeyUnused } from '../session/own-data.ts'
import { parseListen } from '../session/parse.ts'
import { exchangeSecret, readSecret, recordPhraseSeen, writeSecret } from '../session/secret.ts'
import { readSettings, SETTINGS_FILE } from '../session/settings.ts'

export type Reconfiguration = Pick<NodeOptions, 'name' | 'capacity' | 'listen' | 'advertise'>

/** Restarts the node once the current requests are answered. If it cannot start so, it uses `before`. */
export type Restart = (change: { after: Reconfiguration; before: Reconfiguration }) => void

interface Options {
  home: string
  hostOf(signal: AbortSignal): Promise<BackupHost>
  restart: Restart | undefined
}

type Calls = Pick<LocalCallTable, 'may-use-phrase' | 'use-phrase' | 'computer' | 'configure'>

export function correctionCalls({ home, hostOf, restart }: Options): Calls {
  const runId = randomUUID()
  const clientOf = async (signal: AbortSignal) => (await hostOf(signal)).client()
  return {
    async 'may-use-phrase'({ sample }, signal) {
      const present = await readSecret(home)
      if (present === undefined) return { mayUse: true }
      const isOther = (await hideName(present, sample.plain)) !== sample.hidden
      return { mayUse: isOther && (await isKeyUnused(home, await clientOf(signal), signal)) }
    },
    async 'use-phrase'({ phrase }, signal) {
      const secret = secretOf(phrase)
      await writeSecret(home, secret).catch(async (cause: unknown) => {
        if (!CairnError.is(cause, 'FILE_EXISTS')) throw cause
        if (!(await isKeyUnused(home, await clientOf(signal), signal))) {
          const message = 'backups or files may depend on the present phrase, so this computer keeps it'
          throw new CairnError('FILE_EXISTS', message, { cause })
        }
        await exchangeSecret(home, secret)
      })
      await recordPhraseSeen(home)
      const client = await clientOf(signal)
      if (!isPersonal((await client.node()).network)) return { isComplete: true }
      const { failed } = await client.admin.renewLeases({ keys: await keyIds(home), signal })
      return { isComplete: failed.length === 0 }
    },
    async computer() {
      const { name, capacity, listen, advertise = [] } = await presentSettings(home)
      const address = advertise.map(hostAndPort).join(' ')
      const acceptsOthers = !isLoopbackOnly(listen)
      return { runId, name, capacityBytes: capacity, address, port: portIn(listen) ?? 0, acceptsOthers }
    },
    async configure({ name, capacityBytes: capacity, address }, signal) {
      if (restart === undefined) throw new CairnError('BAD_REQUEST', 'this node cannot restart itself')
      const before = await presentSettings(home)
      const reach = address === undefined ? {} : await reachOf(address, before)
      const after = { ...omitUndefined({ name, capacity }), ...reach }
      const configured = await readSettings(home)
      const fixed = Object.keys(after).find((key) => key in configured)
      if (fixed !== undefined)
        throw new CairnError(
          'BAD_CONFIG',
          `the file ${join(home, SETTINGS_FILE)} sets "${fixed}"; change it there`
        )
      const peers = await (await clientOf(signal)).peers()
      if (name !== undefined && peers.some((peer) => !peer.self && peer.name === name))
        throw new CairnError('BAD_REQUEST', `another computer is called "${name}"; choose another name`)
      const { available } = await diskSpace(home)
      if (capacity !== undefined && capacity > before.capacity + available)
        throw new CairnError('BAD_REQUEST', `this disk has only ${size(available)} free; offer less`)
      restart({ after, before })
    }
  }
}

async function presentSettings(home: string) {
  const saved = await savedSettings(home)
  if (saved === undefined) throw new RangeError('a running node has settings')
  const { name, capacity, offersNoSpace, listen, advertise = [] } = saved
  return { name, capacity: offersNoSpace ? 0 : capacity, listen, advertise }
}

/** The node then listens on all interfaces. @param address empty for the machine's own addresses */
async function reachOf(address: string, { listen }: { listen: string[] }): Promise<Reconfiguration> {
  const present = portIn(listen) ?? 0
  if (address === '') return { listen: parseListen(`${present}`), advertise: [] }
  const { advertise, port } = publicAddress(address, present)
  if (port !== present && !(await isPortFree(port)))
    throw new CairnError('PORT_IN_USE', `port ${port} cannot be used on this computer; choose another`)
  return { listen: parseListen(`${port}`), advertise: [advertise] }
}

/** `/dns/nas.example.org/tcp/4001` -> `nas.example.org:4001`. Port 0 stands for the listening port. */
function hostAndPort(multiaddr: string): string {
  const [, family, host, , port] = multiaddr.split('/')
  return `${family === 'ip6' ? `[${host}]` : host}${port === '0' ? '' : `:${port}`}`
}
