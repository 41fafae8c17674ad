/**
 * The node's data directory: small files for identity, network, settings, token and peer addresses, plus
 * `store/`. Secrets have mode 0600 in a directory of mode 0700. One process uses it at a time (`lock.ts`). A
 * directory written by a newer version is refused rather than misread.
 */

import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CairnError, NETWORK_ID_BYTES, type PeerId, REPLICAS_MAX, type SeatRules } from '@cairn/core'
import * as z from 'zod'
import type { Access, SharedLinks } from '../api/access.ts'
import { makeDirectory, makePrivate, readIfExists, writeAtomically } from '../base/files.ts'
import {
  ACCESS_FIELDS,
  type AccessRecord,
  createAccess,
  type SignInFile,
  type SyncedAccess,
  savedSignIn,
  storedAccess,
  syncedAccess
} from './access.ts'
import { type Blocklist, createBlocklist } from './blocklist.ts'
import type { EgressHours, EgressLimits } from './egress-limit.ts'
import { refuseOther } from './foreign-files.ts'
import { createForgotten, type Forgotten, type ForgottenMember } from './forgotten.ts'
import { decodeGenesis, encodeGenesis, type Genesis } from './genesis.ts'
import { type Identity, openIdentity, readIdentity } from './identity.ts'
import { storeIn, takeLock } from './lock.ts'
import { type Network, networkOf } from './network.ts'
import { nameOf } from './node-names.ts'
import { removeScratchSets } from './scratch.ts'
import { createSharedLinks } from './shared-links.ts'

/** Format version of the files in the data directory. */
const HOME_VERSION = 1
/** That of `network.json` in a network of friends. It keeps out code that would take it for a private one. */
const FRIENDS_VERSION = 2
const TOKEN_BYTES = 32
/** Number of nodes whose addresses are saved for a restart. One live node is enough to rejoin. */
const SAVED_MEMBERS_MAX = 1_000

const version = { version: z.literal(HOME_VERSION) }

const networkFile = z.object({
  version: z.literal([HOME_VERSION, FRIENDS_VERSION]),
  id: z.string().regex(new RegExp(`^[0-9a-f]{${2 * NETWORK_ID_BYTES}}$`)),
  open: z.boolean(),
  replicas: z.int().min(1).max(REPLICAS_MAX),
  secret: z.string().optional(),
  genesis: z
    .object({
      replicas: z.int(),
      rules: z.record(z.string(), z.int()),
      madeMs: z.int(),
      salt: z.string()
    })
    .optional()
})

const settingsFile = z.object({
  ...version,
  listen: z.array(z.string()),
  advertise: z.array(z.string()).optional(),
  seeds: z.array(z.string()).optional(),
  /** Bytes. */
  capacity: z.int().positive(),
  offersNoSpace: z.boolean().optional(),
  zone: z.string().optional(),
  name: z.string(),
  incarnation: z.int().min(0),
  local: z.boolean().optional(),
  portMapping: z.boolean().optional(),
  maxOfflineMs: z.int().min(0).optional(),
  lend: z
    .object({ hourBytes: z.int().optional(), dayBytes: z.int().optional(), monthBytes: z.int().optional() })
    .optional(),
  hidden: z.boolean().optional(),
  externalHost: z.string().optional(),
  siteHost: z.string().optional(),
  expectsDirectory: z.boolean().optional(),
  inviter: z.string().optional()
})

const membersFile = z.object({
  ...version,
  members: z.array(
    z.object({
      id: z.string(),
      addresses: z.array(z.string()),
      name: z.string().optional(),
      knownMs: z.number().optional(),
      range: z.string().optional(),
      tookPartMs: z.number().optional(),
      awayMs: z.number().optional(),
      weight: z.number().optional(),
      zone: z.string().optional(),
      offersNoSpace: z.boolean().optional(),
      downtimeMs: z.number().optional()
    })
  )
})

const accessFile = z.object({ ...version, ...ACCESS_FIELDS })

const signInsFile = z.object({ ...version, signIns: z.array(savedSignIn) })

const forgottenFile = z.object({
  ...version,
  members: z.array(z.object({ id: z.string(), incarnation: z.int(), hasLeft: z.literal(true).optional() }))
})

const admissionFile = z.object({ ...version, network: z.string(), ledger: z.base64() })

const linksFile = z.object({
  ...version,
  links: z.array(
    z.object({
      id: z.string(),
      title: z.string(),
      path: z.string(),
      createdMs: z.number(),
      untilMs: z.number()
    })
  )
})
const refusedFile = z.object({ ...version, cids: z.array(z.string()) })
const egressFile = z.object({ ...version, hours: z.record(z.string(), z.number()) })

/** Persistent startup settings, so that a restart needs no arguments. */
export interface Settings {
  listen: string[]
  advertise?: string[] | undefined
  seeds?: string[] | undefined
  /** The size of the store in the data directory, bytes. */
  capacity: number
  /** It was started with a capacity of 0. Its store keeps its size, for the blocks that it still has. */
  offersNoSpace?: boolean | undefined
  zone?: string | undefined
  name: string
  incarnation: number
  /** Whether its permissionless network is confined to this machine or LAN. */
  local?: boolean | undefined
  portMapping?: boolean | undefined
  maxOfflineMs?: number | undefined
  lend?: EgressLimits | undefined
  /** Whether it could not be dialled in its last run, for example behind NAT. */
  hidden?: boolean | undefined
  /** Its router's outside address in that run, which names its site. */
  externalHost?: string | undefined
  /** In a dual-stack home, the router's IPv4 address, which names the site instead. */
  siteHost?: string | undefined
  /** Whether it joined its network with a version that has the directory of names. */
  expectsDirectory?: boolean | undefined
  /** Among friends, the id of the node whose invite it has used. */
  inviter?: string | undefined
}

/** A previously seen node and its addresses. */
export interface SavedMember {
  id: PeerId
  name?: string | undefined
  addresses: string[]
  /** For a vouched-for node of a public network: how long it has been known, ms, and its address range. */
  knownMs?: number | undefined
  range?: string | undefined
  /** For an offline node: how long it participated and how long it has been offline, ms. */
  tookPartMs?: number | undefined
  awayMs?: number | undefined
  /** For a node of a private network: its placement weight and zone. */
  weight?: number | undefined
  zone?: string | undefined
  offersNoSpace?: boolean | undefined
  /** Among friends: how long it was seen offline, ms. */
  downtimeMs?: number | undefined
}

export interface Home {
  readonly path: string
  /** The store's directory, created by the store. */
  readonly store: string
  readonly identity: Identity
  /** Bearer token of the HTTP API. */
  readonly token: string
  /** Local tokens and allowed origins. */
  readonly access: Access
  readonly signInFile: SignInFile
  syncedAccess(): Promise<SyncedAccess | undefined>
  saveSyncedAccess(record: SyncedAccess): Promise<void>
  /** Nodes that an operator has declared lost. */
  readonly forgotten: Forgotten
  /** Blocks that are served to no reader. */
  readonly refused: Blocklist
  readonly links: SharedLinks
  /** Bytes sent to other nodes, per hour. */
  readonly egressHours: EgressHours
  saveEgress(hours: EgressHours): Promise<void>
  /** Whether the directory is unreadable by other users. */
  readonly isPrivate: boolean
  network(): Promise<Network | undefined>
  saveNetwork(network: Network): Promise<void>
  /** The encoded admission ledger of this network, if it has one. */
  ledger(network: string): Promise<Uint8Array | undefined>
  saveLedger(network: string, ledger: Uint8Array): Promise<void>
  settings(): Promise<Settings | undefined>
  saveSettings(settings: Settings): Promise<void>
  members(): Promise<SavedMember[]>
  saveMembers(members: readonly SavedMember[]): Promise<void>
  /** Records the departure, so that `cairn start` does not rejoin. Opening the directory clears it. */
  saveLeft(): Promise<void>
  /** Releases the lock on the directory. */
  release(): Promise<void>
}

/** The settings of a node's last start. It needs no lock. */
export const savedSettings = (home: string): Promise<Settings | undefined> =>
  readRecord(home, 'node.json', settingsFile)

/**
 * Locks a data directory for this process, creating the directory, key and token if they are missing.
 * @throws CairnError LOCKED, NEWER_VERSION, BAD_CONFIG
 */
export async function openHome(path: string): Promise<Home> {
  const home = resolve(path)
  await makeDirectory(home)
  await refuseOther(home)
  const isPrivate = await makePrivate(home)
  const lock = await takeLock(home)
  try {
    await readRecord(home, 'node.json', settingsFile)
    const identity = await openIdentity(join(home, 'identity.key'))
    const token = await openToken(join(home, 'token'))
    const forgotten = (await readRecord(home, 'forgotten.json', forgottenFile))?.members ?? []
    const refused = (await readRecord(home, 'refused.json', refusedFile))?.cids ?? []
    const links = (await readRecord(home, 'links.json', linksFile))?.links ?? []
    const egressHours = (await readRecord(home, 'lent.json', egressFile))?.hours ?? {}
    const allowed = (await readRecord(home, 'access.json', accessFile)) as AccessRecord | undefined
    const signIns = (await readRecord(home, 'local-sign-ins.json', signInsFile))?.signIns ?? []
    await rm(join(home, 'left.json'), { force: true })
    await removeScratchSets(home)
    return {
      path: home,
      store: storeIn(home),
      identity,
      token,
      access: createAccess(allowed, (record) => writeRecord(home, 'access.json', storedAccess(record))),
      signInFile: {
        saved: signIns,
        save: (all) => writeRecord(home, 'local-sign-ins.json', { signIns: all })
      },
      syncedAccess: () => readRecord(home, 'access-sync.json', syncedAccess),
      saveSyncedAccess: (record) => writeRecord(home, 'access-sync.json', record),
      forgotten: createForgotten(forgotten as ForgottenMember[], (members) =>
        writeRecord(home, 'forgotten.json', { members })
      ),
      refused: createBlocklist(refused, (cids) => writeRecord(home, 'refused.json', { cids })),
      links: createSharedLinks(links, (all) => writeRecord(home, 'links.json', { links: all })),
      egressHours,
      saveEgress: (hours) => writeRecord(home, 'lent.json', { hours }),
      isPrivate,
      network: () => readNetwork(home, true),
      saveNetwork: (network) => writeNetwork(home, network),
      async ledger(network) {
        const stored = await readRecord(home, 'admission.json', admissionFile)
        // That of another network is left from a first join that did not finish.
        return stored?.network === network ? Buffer.from(stored.ledger, 'base64') : undefined
      },
      saveLedger: (network, ledger) =>
        writeRecord(home, 'admission.json', { network, ledger: Buffer.from(ledger).toString('base64') }),
      settings: () => savedSettings(home),
      saveSettings: (settings) => writeRecord(home, 'node.json', settings),
      members: async () =>
        ((await readRecord(home, 'members.json', membersFile))?.members ?? []) as SavedMember[],
      saveMembers: (members) =>
        writeRecord(home, 'members.json', { members: members.slice(0, SAVED_MEMBERS_MAX) }),
      saveLeft: () => writeRecord(home, 'left.json', {}),
      release: () => lock.release()
    }
  } catch (cause) {
    await lock.release()
    throw cause
  }
}

async function openToken(path: string): Promise<string> {
  const stored = await readIfExists(path)
  if (stored === undefined) {
    const token = randomBytes(TOKEN_BYTES).toString('base64url')
    await writeAtomically(path, `${token}\n`)
    return token
  }
  await makePrivate(path)
  const token = stored.toString().trim()
  if (token.length >= TOKEN_BYTES) return token
  throw new CairnError('BAD_CONFIG', `${path} does not contain a token`, {
    hint: 'delete the file; the next start creates a new token'
  })
}

async function readNetwork(home: string, guard: boolean): Promise<Network | undefined> {
  const stored = await readRecord(home, 'network.json', networkFile, FRIENDS_VERSION)
  if (stored === undefined) return undefined
  if (guard) await makePrivate(join(home, 'network.json'))
  const { id, open, replicas, secret, genesis } = stored
  if (genesis !== undefined) {
    // validated like a genesis from a peer: a rule edited by hand would harm the other nodes
    return networkOf(decodeGenesis(encodeGenesis(genesis as unknown as Genesis), id))
  }
  const personal = stored.version === FRIENDS_VERSION
  return { id, open, ...(personal && { personal }), replicas, ...(secret === undefined ? {} : { secret }) }
}

function writeNetwork(home: string, { personal, ...network }: Network): Promise<void> {
  const version = personal && !network.open ? FRIENDS_VERSION : HOME_VERSION
  return writeRecord(home, 'network.json', { version, ...network })
}

async function writeRecord(home: string, name: string, record: object): Promise<void> {
  await writeAtomically(
    join(home, name),
    `${JSON.stringify({ version: HOME_VERSION, ...record }, undefined, 2)}\n`
  )
}

async function readRecord<T>(
  home: string,
  name: string,
  form: z.ZodType<T>,
  versionMax = HOME_VERSION
): Promise<T | undefined> {
  const path = join(home, name)
  const content = await readIfExists(path)
  if (content === undefined) return undefined
  const record = parseJson(content, path)
  const found = (record as { version?: unknown } | null)?.version
  if (typeof found === 'number' && found > versionMax) {
    throw new CairnError(
      'NEWER_VERSION',
      `${path} has format version ${found}; this cairn reads up to ${versionMax}`,
      {
        hint: 'run the newer cairn that wrote it'
      }
    )
  }
  const checked = form.safeParse(record)
  if (checked.success) return checked.data
  const issue = checked.error.issues[0] as z.core.$ZodIssue
  throw damaged(path, `${issue.path.join('.')}: ${issue.message}`)
}

function parseJson(content: Buffer, path: string): unknown {
  try {
    return JSON.parse(content.toString())
  } catch (cause) {
    throw damaged(path, 'not JSON', cause)
  }
}

function damaged(path: string, why: string, cause?: unknown): CairnError {
  return new CairnError('BAD_CONFIG', `${path} is damaged (${why})`, {
    cause,
    hint: 'restore it from a backup'
  })
}

/** Information about a data directory for the CLI, whether or not its node is running. */
export interface HomeInfo {
  id: PeerId
  name: string
  network: { id: string; open: boolean; personal?: true; replicas: number; rules?: SeatRules } | undefined
  token: string
}

/** Reads a data directory without locking it. Returns undefined if no node was ever started there. */
export async function readHome(path: string): Promise<HomeInfo | undefined> {
  const home = resolve(path)
  const identity = await readIdentity(join(home, 'identity.key'))
  const token = (await readIfExists(join(home, 'token')))?.toString().trim()
  if (identity === undefined || token === undefined) return undefined
  const network = await readNetwork(home, false)
  const settings = await readRecord(home, 'node.json', settingsFile)
  return {
    id: identity.id,
    name: settings?.name ?? nameOf(identity.id),
    network: network && networkInfoOf(network),
    token
  }
}

function networkInfoOf({ id, open, personal, replicas, genesis }: Network): NonNullable<HomeInfo['network']> {
  return { id, open, replicas, ...(personal && { personal }), ...(genesis && { rules: genesis.rules }) }
}
