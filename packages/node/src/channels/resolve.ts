/**
 * DNS resolution of multiaddrs. A permissionless network resolves a name once, checks the result and dials
 * the IP address, which prevents DNS rebinding.
 */
import { lookup } from 'node:dns/promises'

/** Addresses used per name. */
const ADDRESSES_PER_NAME_MAX = 4

export type Lookup = (name: string) => Promise<{ address: string; family: number }[]>

const ofSystem: Lookup = (name) => lookup(name, { all: true })

/** Skips names that do not resolve, because another address may work. */
export async function resolveNames(addresses: readonly string[], lookup = ofSystem): Promise<string[]> {
  const all = await Promise.all(addresses.map((address) => resolveName(address, lookup)))
  return all.flat()
}

async function resolveName(address: string, lookup: Lookup): Promise<string[]> {
  const [, kind, name, rest] = /^\/dns([46]?)\/([^/]+)(\/.*)$/.exec(address) ?? []
  if (name === undefined) return [address]
  const found = await lookup(name).catch(() => [])
  return found
    .filter(({ family }) => kind === '' || Number(kind) === family)
    .slice(0, ADDRESSES_PER_NAME_MAX)
    .map(({ address, family }) => `/ip${family}/${address}${rest}`)
}
