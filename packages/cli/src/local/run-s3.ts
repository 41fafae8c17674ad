/** S3 server of the node in this process, and creation of the network's first access key. */
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError, isPersonal, KEYS_BUCKET } from '@cairn/core'
import type { AccessKey, S3OfNodeOptions, ServingS3 } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'
import { safe } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { isDetached } from './background.ts'
import type { Provisioning } from './s3-provisioning.ts'

/** Retry interval for creating the first key while there is no quorum, ms. */
const RETRY_MS = 500
/** The wait of a start for its key and buckets, ms. Their voters may be started only after this node. */
const PROVISIONING_MS = 10_000

/** The port is 7480 by default, or any free one if that is taken. */
export type S3Plan = S3OfNodeOptions

export interface RunningS3 extends ServingS3 {
  region: string
  /** The provisioned key, or else the oldest that does not expire. Resolves only once there is a quorum. */
  key: Promise<AccessKey | undefined>
  /** The user chose the secret, so it is never printed. */
  isKeyProvisioned: boolean
}

export async function runS3(node: CairnNode, plan: S3Plan, provisioning?: Provisioning): Promise<RunningS3> {
  const { keyRingOf, S3_PORT, S3_REGION, serveS3OfNode } = await import('@cairn/gateway')
  const { port, encrypt = false } = plan
  const at = { ...plan, encrypt }
  const serving = await serveS3OfNode(node, { ...at, port: port ?? S3_PORT }).catch((error: unknown) => {
    if (port !== undefined || !CairnError.is(error, 'PORT_IN_USE')) throw error
    return serveS3OfNode(node, { ...at, port: 0 })
  })
  const finished = new AbortController()
  const ring = keyRingOf(node)
  const keyId = provisioning?.keyId
  const firstKey = async (): Promise<AccessKey | undefined> => {
    while (!finished.signal.aborted) {
      try {
        await provisioning?.apply()
        // Where each person owns their data, no other node can read a key.
        await ring.begin({ private: encrypt && !isPersonal(node.network) })
        return (await ring.list()).find(({ id, expiresMs }) =>
          keyId === undefined ? expiresMs === undefined : id === keyId
        )
      } catch (error) {
        if (!CairnError.is(error) || !error.retryable) throw error
        // an abort also ends the loop
        await wait(RETRY_MS, undefined, { signal: finished.signal }).catch(() => {})
      }
    }
    return undefined
  }
  // A script runs `cairn s3 keys` next. A restart must not wait, because it may lack its quorum.
  const awaitsFirstKey = isDetached() && !(await knowsKeys(node))
  const key = firstKey()
  key.catch(() => {}) // the caller may await it only after it has failed
  const close = async (): Promise<void> => {
    finished.abort()
    await serving.close()
  }
  if (provisioning !== undefined || awaitsFirstKey) {
    const timeout = wait(PROVISIONING_MS, undefined, { signal: finished.signal })
    await Promise.race([provisioning === undefined ? key.catch(() => {}) : key, timeout]).catch(
      async (error: unknown) => {
        await close()
        throw error
      }
    )
  }
  return { ...serving, region: S3_REGION, key, isKeyProvisioned: keyId !== undefined, close }
}

function knowsKeys({ buckets }: CairnNode): Promise<boolean> {
  return buckets.snapshot(KEYS_BUCKET, { known: true }).then(
    () => true,
    () => false
  )
}

/** Prints the address at once and the key when it is known. The secret goes only to a terminal. */
export async function reportS3(
  { url, region, key, isKeyProvisioned }: RunningS3,
  out: Output
): Promise<void> {
  if (out.json) out.result({ event: 's3', url, region }, () => '')
  out.info(`  S3         ${url}   region ${region}`)
  const first = await key
  if (first === undefined) return
  const isSeen = out.streams.stderr.isTTY === true && !isKeyProvisioned
  const secret = isSeen ? `secret ${first.secret}` : 'show the secret: cairn s3 keys'
  out.info(`  S3 key     ${first.id}   ${safe(secret)}`)
}
