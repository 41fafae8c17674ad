/**
 * The node's part in the choice of the fingerprint scheme (core's `anti-entropy/scheme.ts`): the secret of
 * the sums, the version that announces them, and the first summaries.
 */
import { hkdfSync } from 'node:crypto'
import { type CoreEvent, type FingerprintScheme, type SlotSummary, versionToGossip } from '@cairn/core'
import type { Store } from '@cairn/store'
import { VERSION } from '../base/version.ts'
import type { Network } from '../home/network.ts'
import { monotonicMs } from '../shell/loop.ts'
import { PIECE } from './slot-summaries.ts'

const SECRET_BYTES = 16
/** HKDF info string, for domain separation from other uses of the network's secret. */
const USE = 'cairn fingerprint sums 1'
/** Limit on the first read, ms. Saved summaries take a second; after a rebuild the rest follows later. */
const FIRST_READ_MS_MAX = 10_000

/** Derived from the founding secret, which no expulsion changes: a new one would mean reading every row. */
export function sumSecret({ id, secret, personal }: Network): string {
  if (secret === undefined || personal) return '' // whoever has the key can make two sums collide
  return Buffer.from(hkdfSync('sha256', Buffer.from(secret, 'base64url'), id, USE, SECRET_BYTES)).toString(
    'hex'
  )
}

/**
 * Sums need a secret. They are also withheld while the store is upgraded, so that the network compares the
 * `sorted` fingerprints that it has ready.
 */
function ownScheme(network: Network, isUpgrading: boolean): FingerprintScheme {
  return sumSecret(network) === '' || isUpgrading ? 'sorted' : 'sum'
}

export function gossipedVersion(network: Network, isUpgrading: boolean): string {
  return versionToGossip(VERSION, { hasSums: ownScheme(network, isUpgrading) === 'sum' })
}

/**
 * Reads the summaries before the node accepts connections. Peers would otherwise find its slots empty, report
 * a shortage, and list their keys for it.
 */
export async function firstSummaries(
  store: Store,
  network: Network,
  isUpgrading: boolean
): Promise<CoreEvent> {
  const options = { scheme: ownScheme(network, isUpgrading), secret: sumSecret(network) }
  const summaries: SlotSummary[] = []
  const untilMs = monotonicMs() + FIRST_READ_MS_MAX
  for (let hasMore = true; hasMore && monotonicMs() < untilMs;) {
    const piece = await store.changes(PIECE, options).catch(() => []) // the running node retries, and logs it
    summaries.push(...piece)
    hasMore = piece.length === PIECE
  }
  return { type: 'summaries', summaries, scheme: options.scheme }
}
