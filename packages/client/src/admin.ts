/** `client.admin`: the operator's calls. The larger ones are loaded on first use. */
import { type Damage, parseCid } from '@cairn/blocks'
import { toRefName } from '@cairn/core'
import type { Admin } from './api.ts'
import { inPlainText } from './lazy-plain-status.ts'
import { nameDecryptor } from './names/encrypted-names.ts'
import type { Pins } from './names/pins.ts'
import type { Refs } from './names/refs.ts'
import { createS3Keys } from './names/s3.ts'
import { createOrigins, createTokens } from './nodes/access.ts'
import { admissionCalls } from './nodes/admission.ts'
import { toGcResult, toUsage } from './nodes/json.ts'
import { nodeCalls } from './nodes/node-calls.ts'
import { jsonPost, type Nodes } from './nodes/nodes.ts'
import { USAGE_ROWS_MAX } from './nodes/pages.ts'

interface AdminDependencies {
  nodes: Nodes
  refs: Refs
  pins: Pins
  secrets: readonly Uint8Array[]
}

const load = () => import('./lazy-calls.ts')

export function createAdmin({ nodes, refs, pins, secrets }: AdminDependencies): Admin {
  const { first } = nodes
  const decryptName = nameDecryptor(secrets)
  const loadLocks = async () => (await load()).createStateLocks(nodes, secrets)
  return {
    ...nodeCalls(nodes, first),
    ...admissionCalls(nodes, first),
    s3Keys: createS3Keys(nodes),
    tokens: createTokens(nodes),
    origins: createOrigins(nodes),
    locks: {
      list: async (options) => (await loadLocks()).list(options),
      lift: async (node, options) => (await loadLocks()).lift(node, options)
    },
    async whatIf(lose, options = {}) {
      const { whatIf } = await load()
      const found = await whatIf({ nodes, refs, pins: pins.list({ signal: options.signal }) }, lose, options)
      return { ...found, network: await inPlainText(found.network, decryptName) }
    },
    safetyWithout: async (lose, { signal } = {}) =>
      inPlainText(await (await load()).safetyWithout(nodes, lose, signal), decryptName),
    importBucket: async (name, options) => (await load()).importBucket(nodes, first, { ...options, name }),
    async forget(id, { signal } = {}) {
      await nodes.json(first, { method: 'DELETE', path: `/v1/peers/${encodeURIComponent(id)}`, signal })
    },
    page: async ({ secret } = {}) => (await load()).signInLink(nodes, first, secret),
    prove: async (cid, options = {}) => (await load()).proveDag(nodes, parseCid(cid), options),
    async salvage({ name, owner, hiddenAs = name }, { signal, ...options } = {}) {
      const request = jsonPost('/v1/salvage', { ...options, name: toRefName(hiddenAs), owner }, signal)
      return (await nodes.json(first, request)) as Damage
    },
    scrub: async (options = {}) => (await load()).scrub(nodes, first, options),
    scrubNetwork: async (options = {}) => (await load()).scrubNetwork(nodes, first, options),
    fsck: async (options = {}) => (await load()).fsck(nodes, first, options),
    async usage({ signal } = {}) {
      const report = toUsage(await nodes.anyJson({ path: `/v1/usage?rows=${USAGE_ROWS_MAX}`, signal }))
      return { ...report, names: await Promise.all(report.names.map(decryptName)) }
    },
    gc: async ({ now = false, signal } = {}) =>
      toGcResult(await nodes.json(first, { method: now ? 'POST' : 'GET', path: '/v1/gc', signal })),
    leave: async (options = {}) => (await load()).leave(nodes, first, options),
    async stop() {
      await nodes.json(first, { method: 'POST', path: '/v1/stop' })
    }
  }
}
