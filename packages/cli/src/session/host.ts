/** A data directory with its settings, its keys and the clients of its nodes. It prints nothing. */
import { availableParallelism } from 'node:os'
import type { BackupHost } from '@cairn/backup'
import { homePath } from '@cairn/blocks/node'
import type { Client, ClientOptions, RefKey, WorkProgress } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { findTargets, hasNode, type Target } from './home.ts'
import { keyIds, readSeed, refMemory } from './keys.ts'
import { createSecret, isPhraseConfirmed, readSecret } from './secret.ts'
import { readSettings, type Settings } from './settings.ts'
import { readTrusted } from './trust.ts'

export interface HostOptions {
  home?: string
  node?: string[]
  trust?: string[]
  key?: string
  direct?: boolean
}

export interface Host extends BackupHost {
  readonly settings: Settings
  /** @throws CairnError UNREACHABLE if no local node is running and none was named */
  targets(): Promise<Target[]>
  /** Lets the next call look for the nodes again. */
  forgetTargets(): void
  /** The certificates and fingerprints to trust. Empty for the public authorities. */
  trust(): Promise<string[]>
  /** A client of only the first node, for per-node state. */
  firstClient(): Promise<Client>
}

/** @param onWork receives the progress of long requests, with the age of their client */
export async function openHost(
  options: HostOptions,
  onWork?: (progress: WorkProgress, elapsedMs: number) => void
): Promise<Host> {
  const home = homePath(options.home)
  const settings = await readSettings(home)
  const named = options.node ?? namedByEnvironment() ?? settings.node ?? []
  const signingKey = options.key ?? (process.env.CAIRN_KEY || undefined)
  let targets: Promise<Target[]> | undefined
  const host: Host = {
    home,
    settings,
    defaults: settings,
    signingKey,
    secret: () => readSecret(home),
    createSecret: () => createSecret(home),
    isPhraseConfirmed: () => isPhraseConfirmed(home),
    signingKeyIds: () => keyIds(home),
    hasNode: () => hasNode(home),
    targets() {
      targets ??= findTargets(home, named)
      return targets
    },
    forgetTargets() {
      targets = undefined
    },
    trust: () => readTrusted({ flags: options.trust, settings, home }),
    firstClient: async () => clientOf((await host.targets()).slice(0, 1), { trust: await host.trust() }),
    async client(link) {
      const key = signingKey === undefined ? undefined : await keyOf(home, signingKey)
      const direct = options.direct !== false && process.env.CAIRN_DIRECT !== '0'
      const sinceMs = performance.now()
      const onProgress = (progress: WorkProgress): void => onWork?.(progress, performance.now() - sinceMs)
      const secrets = [await readSecret(home), link?.secret].filter((one) => one !== undefined)
      // A share link needs no local node.
      const found = await host.targets().catch((error: unknown) => {
        if (link !== undefined && CairnError.is(error, 'UNREACHABLE')) return []
        throw error
      })
      return clientOf(found, {
        key,
        direct,
        onProgress,
        secrets,
        files: link?.server,
        trust: await host.trust()
      })
    }
  }
  return host
}

function namedByEnvironment(): string[] | undefined {
  const names = (process.env.CAIRN_NODE ?? '').split(/[\s,]+/).filter((name) => name !== '')
  return names.length === 0 ? undefined : names
}

async function keyOf(home: string, name: string): Promise<RefKey> {
  const { refKey } = await import('@cairn/client')
  return { ...(await refKey(await readSeed(home, name))), memory: refMemory(home) }
}

/** A client with failover across several nodes, each with its own token. */
export async function clientOf(
  targets: readonly Target[],
  {
    key,
    direct,
    onProgress,
    secrets = [],
    trust = [],
    files
  }: Pick<ClientOptions, 'direct' | 'onProgress' | 'secrets' | 'trust'> & {
    key?: RefKey | undefined
    files?: string | undefined
  } = {}
): Promise<Client> {
  const { createClient } = await import('@cairn/client')
  const urls = targets.map(({ url, token }) => (token === undefined ? url : { url, token }))
  const clientOptions = {
    secrets,
    trust,
    // With only two CPUs, the sending nodes need the second one.
    sharedMemory: availableParallelism() > 2,
    ...(files && { files }),
    ...(direct === undefined ? {} : { direct }),
    ...(onProgress && { onProgress })
  }
  return createClient({ urls, ...clientOptions, ...(key === undefined ? {} : { key }) })
}
