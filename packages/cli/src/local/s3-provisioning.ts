/**
 * Provisioning of the S3 key and buckets that the environment requests. It only adds what is missing, so any
 * number of nodes may run it at every start. It never adds a key that was revoked.
 */

import { CairnError, isOnline, offersSpace } from '@cairn/core'
import { createReadiness, createWithDefaults, type KeyRing, keyRingOf, type Readiness } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'
import { isSameSecret } from '../migrations/s3-secret.ts'
import { ACCESS_KEY, BUCKETS, type S3Variables, SECRET_KEY } from '../session/s3-variables.ts'

const REPLACE_KEY = 'choose a new access key, and then revoke the old one with cairn s3 keys rm KEY'

export interface Provisioning {
  keyId: string | undefined
  /** @throws CairnError BAD_CONFIG if the key exists with another secret; a retryable one without a quorum */
  apply(): Promise<void>
  /** Passes while the key can write to every bucket. Anyone may ask, so the reason names none of them. */
  ready: Readiness
}

export function createProvisioning(
  node: CairnNode,
  { key, buckets, defaults }: S3Variables,
  { encrypt, warn }: { encrypt: boolean; warn: (text: string) => void }
): Provisioning {
  const ring = keyRingOf(node)
  const createBucket = createWithDefaults(node.buckets, defaults)
  const isKeyUsable = async (): Promise<boolean> => {
    if (key === undefined) return (await ring.list()).length > 0
    const found = await ring.find(key.id)
    return (
      found !== undefined &&
      isSameSecret(found, key) &&
      !found.readOnly &&
      buckets.every((name) => found.buckets?.includes(name) ?? true)
    )
  }
  const problem = async (): Promise<string | undefined> => {
    const reads = await Promise.allSettled(buckets.map((name) => node.buckets.snapshot(name)))
    if (reads.some(({ status }) => status === 'rejected'))
      return `a bucket of ${BUCKETS} is missing or unavailable`
    if (!(await isKeyUsable().catch(() => false))) return `the key of ${ACCESS_KEY} cannot write`
    const storing = node.peers().filter(offersSpace)
    return storing.some(({ state, full }) => isOnline(state) && !full) ? undefined : 'every node is full'
  }
  return {
    keyId: key?.id,
    ready: createReadiness(node, undefined, problem),
    async apply() {
      // The key comes first, so that a refused start has created nothing.
      if (key !== undefined) await addKey(ring, { ...key, private: encrypt }, warn)
      for (const name of buckets) await createBucket(name, { encrypt })
    }
  }
}

async function addKey(
  ring: KeyRing,
  key: { id: string; secret: string; private: boolean },
  warn: (text: string) => void
): Promise<void> {
  // The node still starts, so that a revocation never takes its data offline.
  if ((await ring.wasRevoked(key.id)) && !(await ring.list()).some(({ id }) => id === key.id))
    return warn(`the key of ${ACCESS_KEY} was revoked, and stays so: set a new access key and secret`)
  try {
    await ring.add(key)
  } catch (cause) {
    if (!CairnError.is(cause, 'BAD_REQUEST')) throw cause
    // Another node was faster, or the key has limits of its own, which stay.
    const existing = (await ring.list()).find(({ id }) => id === key.id)
    if (existing?.secret === key.secret) return
    if (existing !== undefined && isSameSecret(existing, key)) {
      const problem = `the key of ${ACCESS_KEY} was stored with spaces around its secret`
      return warn(`${problem}, which clients must send too. To correct that, ${REPLACE_KEY}`)
    }
    const message = existing
      ? `the key of ${ACCESS_KEY} exists with another secret than ${SECRET_KEY}`
      : `cannot add the key of ${ACCESS_KEY}: ${cause.message}`
    throw new CairnError('BAD_CONFIG', message, { cause, hint: REPLACE_KEY })
  }
}
