/** Test harness: one core among numbered members. */

import { seeded } from '../../src/base/random.ts'
import { coreStep } from '../../src/core.ts'
import { createCore } from '../../src/create.ts'
import { signMetadata } from '../../src/membership/signed-metadata.ts'
import type { Core, CoreAction, CoreOptions } from '../../src/types.ts'
import type { Message } from '../../src/wire.ts'
import { member, peer, sha256 } from './data.ts'

const CRYPTO = { sha256, sign: () => new Uint8Array(64), verify: () => true }

export function newCore(nowMs = 0, more: Partial<CoreOptions> = {}): Core {
  const { addresses, capacity, zone, name, full, http, version } = member(0)
  const metadata = { addresses, capacity, zone, name, full, http, version }
  const options = {
    id: peer(0),
    facts: metadata,
    incarnation: 0,
    life: '00'.repeat(8),
    config: {},
    random: seeded(1),
    crypto: CRYPTO
  }
  return createCore({ ...options, ...more }, nowMs)
}

export function meet(core: Core, n: number, nowMs = 0): CoreAction[] {
  const rumour = { type: 'metadata', member: signMetadata(member(n), CRYPTO) } as const
  return receive(core, n, { type: 'news', rumours: [rumour] }, nowMs)
}

export function receive(core: Core, from: number, message: Message, nowMs = 0): CoreAction[] {
  return coreStep(core, { type: 'message', from: peer(from), message }, nowMs)
}

export const sends = (actions: readonly CoreAction[]) =>
  actions.flatMap((action) => (action.type === 'send' ? [action.message.type] : []))
