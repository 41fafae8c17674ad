/**
 * Client API for pins: content retained until it is removed or expires. In an open network each node lists
 * only its user's pins, so all nodes of the client are asked.
 */
import { openLabel, parseCid, sealLabel } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DecryptingReader } from '../encryption/decrypting-reader.ts'
import { toPin, toPins } from '../nodes/json.ts'
import { type List, listOf } from '../nodes/list.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import type { Pin } from '../nodes/types.ts'
import type { RefOptions } from './ref-types.ts'

export interface PinOptions {
  name?: string
  /** Encrypts the pin's label. The default for encrypted content. */
  hide?: boolean
  replicas?: number
  /** Lifetime, ms. 0 is unlimited. */
  lifetimeMs?: number
  /** Fails with NOT_FOUND instead of creating the pin. */
  mustExist?: boolean
  signal?: AbortSignal | undefined
}

/** A pin with its label decrypted. `hiddenAs` is the encrypted form that nodes see. */
export type OpenedPin = Pin & { hiddenAs?: string }

export interface Pins {
  /** Lists the pins of `owner`. By default those of a private network, or else of this client's nodes. */
  list(options?: RefOptions): List<OpenedPin>
  /** Pins content that is already stored, or changes its pin. @throws NO_PROVIDER, TOO_FEW_REPLICAS */
  add(cid: CID | string, options?: PinOptions): Promise<Pin>
  /**
   * Removes a pin. Each label (`name`) is a separate pin. The default is the unlabelled pin, or else the only
   * one.
   * @throws NOT_FOUND, BAD_REQUEST if several labelled pins exist and neither `name` nor `all` is given
   */
  rm(cid: CID | string, which?: { name?: string; all?: boolean }): Promise<void>
}

/** Whether the pin is that of a share link, so that its removal revokes the link. */
export function isLinkPin({ lifetimeMs, name = '' }: Pick<Pin, 'lifetimeMs' | 'name'>): boolean {
  return lifetimeMs > 0 && /^link( to |$)/.test(name)
}

export function createPins(
  nodes: Nodes,
  cidAt: (target: CID | string, signal?: AbortSignal) => Promise<CID>,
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
  return {
    list: (options = {}) =>
      listOf(async function* () {
        for await (const pin of listPins(nodes, options)) yield await labels.opened(pin)
      }),
    async add(target, { signal, hide, ...options } = {}) {
      const root = await cidAt(target, signal)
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
    }
  }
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

async function* listPins(nodes: Nodes, { owner, signal }: RefOptions): AsyncGenerator<Pin, void> {
  const path = owner === undefined ? '/v1/pins' : `/v1/pins?${new URLSearchParams({ owner })}`
  const seen = new Set<string>()
  const failures: unknown[] = []
  for (const node of nodes.ranked()) {
    const reply = await nodes.json(node, { path, signal }).catch((error) => {
      if (!CairnError.is(error, 'UNREACHABLE')) throw error
      nodes.avoid(node)
      failures.push(error)
      return { pins: [] }
    })
    for (const pin of toPins(reply)) {
      const key = `${pin.root} ${pin.upload} ${pin.name ?? ''}`
      if (seen.has(key)) continue
      seen.add(key)
      yield pin
    }
    if ((reply as { all?: boolean }).all === true) return
  }
  if (failures.length === nodes.all.length) throw failures[0]
}
