/** Administrative calls for a node's operator: disks, resource usage, reachability and the deny list. */
import {
  type DiskStatus,
  type LeaseRenewal,
  type LeaseRenewalRequest,
  type LendingStatus,
  type Outlook,
  parseCid
} from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import type { NodeAt, Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface AdminCalls {
  /** The disk space and upload bandwidth that the first node provides to others, and their limits. */
  lending(options?: Signalled): Promise<LendingStatus>
  /** The first node's reachability, as seen by other nodes. */
  outlook(options?: Signalled): Promise<Outlook>
  /**
   * In a public network: has the first node renew the leases of the other nodes with its encryption key now.
   * @throws BAD_REQUEST in other networks
   */
  renewLeases(options?: LeaseRenewalRequest & Signalled): Promise<LeaseRenewal>
  /** The first node's disks. Paths are absolute, on that node's machine. */
  disks: {
    list(options?: Signalled): Promise<DiskStatus[]>
    /** Adds a disk, or replaces a missing or failed one. `capacity` is in bytes. */
    add(path: string, options?: Signalled & { capacity?: number | undefined }): Promise<DiskStatus>
    /** Begins to move a disk's blocks to the others. `force` gives up a missing or failed disk. */
    drain(path: string, options?: Signalled & { force?: boolean | undefined }): Promise<DiskStatus>
  }
  /** The first node's deny list: content that it does not serve. */
  refused: {
    list(options?: Signalled): Promise<CID[]>
    add(cids: readonly (CID | string)[], options?: Signalled): Promise<void>
    rm(cids: readonly (CID | string)[], options?: Signalled): Promise<void>
  }
}

export function adminCalls(nodes: Pick<Nodes, 'json'>, node: NodeAt): AdminCalls {
  const change = async (cids: readonly (CID | string)[], undo: boolean, { signal }: Signalled) => {
    const body = JSON.stringify({ cids: cids.map(String), undo })
    await nodes.json(node, { method: 'POST', path: '/v1/refused', body, type: 'application/json', signal })
  }
  const disk = async (path: string, request: object, signal: Signalled['signal']) => {
    const body = JSON.stringify(request)
    return (await nodes.json(node, {
      method: 'POST',
      path,
      body,
      type: 'application/json',
      signal
    })) as DiskStatus
  }
  return {
    disks: {
      list: async ({ signal } = {}) =>
        ((await nodes.json(node, { path: '/v1/disks', signal })) as { disks: DiskStatus[] }).disks,
      add: (path, { capacity, signal } = {}) => disk('/v1/disks', { path, capacity }, signal),
      drain: (path, { force, signal } = {}) => disk('/v1/disks/drain', { path, force }, signal)
    },
    lending: async ({ signal } = {}) =>
      (await nodes.json(node, { path: '/v1/lending', signal })) as LendingStatus,
    outlook: async ({ signal } = {}) => (await nodes.json(node, { path: '/v1/outlook', signal })) as Outlook,
    async renewLeases({ signal, ...request } = {}) {
      const call = { method: 'POST', path: '/v1/leases', type: 'application/json', signal } as const
      return (await nodes.json(node, { ...call, body: JSON.stringify(request) })) as LeaseRenewal
    },
    refused: {
      async list({ signal } = {}) {
        const { cids } = (await nodes.json(node, { path: '/v1/refused', signal })) as { cids: string[] }
        return cids.map(parseCid)
      },
      add: (cids, options = {}) => change(cids, false, options),
      rm: (cids, options = {}) => change(cids, true, options)
    }
  }
}
