/**
 * A hosts table that replaces the system's resolver in this process. No query leaves the machine. Spaces
 * separate the addresses of a name.
 */
import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'

export function fakeHosts(): Map<string, string> & AsyncDisposable {
  const hosts = new Map<string, string>()
  const real = { lookup: dns.lookup, promised: dns.promises.lookup }
  const find = async (name: string) => {
    const found = isIP(name) === 0 ? hosts.get(name) : name
    if (found !== undefined) return found.split(' ').map((address) => ({ address, family: isIP(address) }))
    throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })
  }
  type Done = (error: Error | null, ...found: unknown[]) => void
  const lookup = (name: string, options: dns.LookupOptions, done: Done) =>
    find(name).then(
      (all) => (options.all === true ? done(null, all) : done(null, all[0]?.address, all[0]?.family)),
      done
    )
  const install = (callback: unknown, promised: unknown) => {
    Object.assign(dns, { lookup: callback })
    Object.assign(dns.promises, { lookup: promised })
    syncBuiltinESMExports()
  }
  install(lookup, find)
  return Object.assign(hosts, { [Symbol.asyncDispose]: async () => install(real.lookup, real.promised) })
}
