/**
 * Strict validation of `createNode` options, so that a misspelt key is never silently ignored, and the
 * defaults that depend on the machine.
 */
import { SECRET_BYTES } from '@cairn/blocks'
import { diskSpace } from '@cairn/blocks/node'
import { bytesIn, CairnError, MAX_OFFLINE_MS_MAX, nearest, REPLICAS_MAX, type SeatRules } from '@cairn/core'
import * as z from 'zod'
import type { NodeOptions } from '../api/options.ts'
import { uploadRate } from './upload-rate.ts'

/** A free loopback port: by default the node is not exposed to other machines. */
export const LISTEN_DEFAULT: readonly string[] = ['/ip4/127.0.0.1/tcp/0']
/** The default for LAN discovery and permissionless networks, where other machines must reach the node. */
export const LISTEN_ALL: readonly string[] = ['/ip4/0.0.0.0/tcp/0']
const LISTEN_MAX = 16
/** The number of addresses that gossip carries beside the signature. */
const ADVERTISE_MAX = 7
const SEED = /^\/(?:ip[46]|dns[46]?)\/[^/]+\/tcp\/[1-9]\d{0,4}$/
/** Limit on the invites and addresses of one start. */
const JOIN_MAX = 32
const PORT_MAX = 65_535
const NAME_LENGTH_MAX = 64
/** Default capacity as a share of the free space, so that a node never fills the disk by default. */
const FREE_SHARE = 0.5

const label = z
  .string()
  .min(1)
  .max(NAME_LENGTH_MAX)
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is kept out
  .regex(/^[^\u0000-\u001f\u007f-\u009f]*$/, 'no control characters')

const secret = z.custom<Uint8Array>(
  (value) => bytesIn(value)?.length === SECRET_BYTES,
  `${SECRET_BYTES} bytes`
)
const isFunction = (value: unknown): boolean => typeof value === 'function'

const options = z.strictObject({
  home: z.string().min(1),
  create: z
    .strictObject({
      open: z.boolean().optional(),
      personal: z.boolean().optional(),
      replicas: z.int().min(1).max(REPLICAS_MAX).optional(),
      rules: z.custom<SeatRules>((rules) => typeof rules === 'object' && rules !== null).optional()
    })
    .optional(),
  join: z.union([z.string().min(1), z.array(z.string().min(1)).min(1).max(JOIN_MAX)]).optional(),
  mdns: z.boolean().optional(),
  local: z.boolean().optional(),
  listen: z.array(z.string().startsWith('/')).min(1).max(LISTEN_MAX).optional(),
  advertise: z.array(z.string().startsWith('/')).max(ADVERTISE_MAX).optional(),
  seeds: z
    .array(z.string().regex(SEED, 'an address such as /dns/nas.example.org/tcp/4001'))
    .max(JOIN_MAX)
    .optional(),
  portMapping: z.boolean().optional(),
  maxOfflineMs: z.int().min(0).max(MAX_OFFLINE_MS_MAX, 'at most 90 days').optional(),
  bulkPort: z.union([z.int().min(0).max(PORT_MAX), z.literal(false)]).optional(),
  capacity: z.int().min(0).optional(),
  disks: z
    .array(z.strictObject({ path: z.string().min(1), capacity: z.int().positive().optional() }))
    .optional(),
  indexDir: z.union([z.string().min(1), z.literal(false)]).optional(),
  lend: z
    .strictObject({
      hourBytes: z.int().min(0).optional(),
      dayBytes: z.int().min(0).optional(),
      monthBytes: z.int().min(0).optional()
    })
    .optional(),
  uploadRate: uploadRate.optional(),
  zone: label.optional(),
  name: label.optional(),
  secrets: z
    .union(
      [z.array(secret), z.custom<() => Promise<Uint8Array[]>>(isFunction)],
      `a list of keys of ${SECRET_BYTES} bytes, such as [secretOf(phrase)]`
    )
    .optional(),
  config: z.record(z.string(), z.number()).optional(),
  tuneV8: z.boolean().optional()
}) satisfies z.ZodType<NodeOptions>

/**
 * Validates the options of `createNode`.
 * @param configKeys the allowed keys of `config`
 * @throws CairnError BAD_CONFIG, naming the key and the closest known one
 */
export function checkOptions(input: unknown, configKeys: readonly string[]): NodeOptions {
  const checked = options.safeParse(input)
  if (!checked.success) throw refuse(checked.error.issues)
  for (const key of Object.keys(checked.data.config ?? {})) {
    if (!configKeys.includes(key)) throw unknownKey(`config.${key}`, key, configKeys)
  }
  const { create, join } = checked.data
  if (create !== undefined && join !== undefined) {
    throw new CairnError('BAD_CONFIG', 'a node either creates a network or joins one', {
      hint: 'leave out `create` or `join`'
    })
  }
  return checked.data
}

/**
 * The node's libraries access Node's buffers through the global `Uint8Array`. If a browser environment has
 * replaced it, keys would be built from the wrong memory. @throws CairnError BAD_CONFIG
 */
export function checkArrays(arrays: typeof Uint8Array = Uint8Array): void {
  if (Object.getPrototypeOf(Buffer.prototype) === arrays.prototype) return
  throw new CairnError(
    'BAD_CONFIG',
    'a node cannot run where the global Uint8Array has been replaced, as in jsdom',
    {
      hint: 'use the test environment `node`; tests that need a DOM can reach another process by url'
    }
  )
}

/** Reports a misspelt key first, because it often explains a missing one. */
function refuse(issues: readonly z.core.$ZodIssue[]): CairnError {
  const misspelt = issues.find((one) => one.code === 'unrecognized_keys')
  const issue = misspelt ?? (issues[0] as z.core.$ZodIssue)
  const path = issue.path.join('.')
  if (issue.code === 'unrecognized_keys') {
    const key = issue.keys[0] as string
    const known = Object.keys(NESTED_KEYS[String(issue.path[0])] ?? options.shape)
    return unknownKey(path === '' ? key : `${path}.${key}`, key, known)
  }
  return new CairnError('BAD_CONFIG', `${path === '' ? 'options' : path}: ${issue.message}`)
}

const NESTED_KEYS: Record<string, object> = {
  create: { open: true, personal: true, replicas: true, rules: true },
  disks: { path: true, capacity: true }
}

function unknownKey(shown: string, key: string, known: readonly string[]): CairnError {
  const near = nearest(key, known)
  const hint = near === undefined ? `known: ${known.join(', ')}` : `did you mean "${near}"?`
  return new CairnError('BAD_CONFIG', `unknown option "${shown}"`, { hint })
}

/** The default capacity in bytes: half of the free space on the disk of `path`. */
export async function defaultCapacity(path: string): Promise<number> {
  return Math.floor((await diskSpace(path)).available * FREE_SHARE)
}
