/** Client API for pins: content retained until it is removed or expires. */
import { openLabel, parseCid, sealLabel } from '@cairn/blocks'
import { CairnError, matchesPinQuery, type PinQuery } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { toPin } from '../nodes/json.ts'
import { listOf } from '../nodes/list.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import type { Pin } from '../nodes/types.ts'
import { listPins } from './pin-listing.ts'
import type { OpenedPin, PinListOptions, Pins } from './pin-types.ts'

export type * from './pin-types.ts'

/** Whether the pin is that of a share link, so that its removal revokes the link. */
export function isLinkPin({ lifetimeMs, name = '' }: Pick<Pin, 'lifetimeMs' | 'name'>): boolean {
  return lifetimeMs > 0 && /^link( to |$)/.test(name)
}

/** The root that an argument stands for, and the pin whose title the argument is. */
export type PinAt = (
  target: CID | string,
  signal?: AbortSignal
) => Promise<{ root: CID; titled?: OpenedPin | undefined }>

export function createPins(
  nodes: Nodes,
  pinAt: PinAt,
  secrets: readonly Uint8Array[],
  reader: Pick<DecryptingReader, 'plaintextCid'>
): Pins {
  const labels = labelsOf(secrets)
  const isEncrypted = async (root: CID, signal?: AbortSignal): Promise<boolean> => {
    try {
      return secrets.length > 0 && (await reader.plaintextCid(root, signal)) !== undefined
    } catch (error) {
      if (CairnError.is(error, 'WRONG_SECRET')) return true
      throw error
    }
  }
  const pins: Pins = {
    list: (options = {}) =>
      listOf(async function* () {
        const query = queryOf(options)
        for await (const stored of listPins(
          nodes,
          { ...query, withEncrypted: secrets.length > 0 },
          options
        )) {
          const pin = await labels.opened(stored)
          if (matchesPinQuery(pin, query)) yield pin
        }
      }),
    async add(target, { signal, hide, ...requested } = {}) {
      const { root, titled } = await pinAt(target, signal)
      const isByTitle = requested.name === undefined && titled?.name !== undefined
      const options = isByTitle ? { ...requested, name: titled.name } : requested
      if (isByTitle) hide ??= titled.hiddenAs !== undefined
      const path = `/v1/pins/${root}`
      const { name = '' } = options
      const isHidden = name !== '' && (hide ?? (await isEncrypted(root, signal)))
      const encryptedLabel = isHidden ? await labels.encrypt(root, name) : undefined
      const request = encryptedLabel === undefined ? options : { ...options, name: encryptedLabel }
      const reply = await nodes.anyJson(jsonPost(path, request, signal))
      return labels.opened(toPin(reply))
    },
    rm: async (cid, { name, all = false } = {}) => {
      const root = parseCid(cid)
      const { removePin } = await import('./pin-removal.ts')
      await removePin(nodes, root, { name, all, encrypt: labels.encrypt })
    },
    addAll: async (items, { signal } = {}) => (await import('./pin-batches.ts')).addAll(pins, items, signal),
    rmAll: async (items, { signal } = {}) => (await import('./pin-batches.ts')).removeAll(pins, items, signal)
  }
  return pins
}

function queryOf({ cid, name, automatic, versionsOf }: PinListOptions): PinQuery {
  const titles = typeof name === 'string' ? [name] : name
  return { cid: cid === undefined ? undefined : `${parseCid(cid).toV1()}`, titles, automatic, versionsOf }
}

/** Labels of encrypted trees, which only their owner reads. */
function labelsOf(secrets: readonly Uint8Array[]) {
  return {
    async opened(pin: Pin): Promise<OpenedPin> {
      let { name } = pin
      for (const secret of secrets) name &&= await openLabel(secret, pin.root, name)
      return name === pin.name || pin.name === undefined ? pin : { ...pin, name, hiddenAs: pin.name }
    },
    async encrypt(root: CID, name: string): Promise<string | undefined> {
      const [secret] = secrets
      return secret && (await sealLabel(secret, root, name))
    }
  }
}
