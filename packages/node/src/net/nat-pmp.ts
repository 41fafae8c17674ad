/**
 * Port mapping by NAT-PMP (RFC 6886): one datagram each way. The socket is connected, so only the router can
 * answer, and whatever is not the answer to the request is ignored.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { within } from '../base/within.ts'
import { holdLeases, LEASE_S, type PortLease, type PortMappings } from './port-leases.ts'

export const NAT_PMP_PORT = 5_351
const VERSION = 0
const MAP_TCP = 2
const RESPONSE = 128
const REQUEST_BYTES = 12
const RESPONSE_BYTES = 16
/** The wait after each transmission, ms. The RFC goes on for two minutes, but a router answers at once. */
const WAITS_MS = [250, 500, 1_000]
/** A shorter lease would need constant renewals. */
const LEASE_S_MIN = 60

export interface Gateway {
  host: string
  port: number
}

interface Mapping {
  internalPort: number
  externalPort: number
  lifetimeS: number
}

/** Maps these TCP ports. Returns undefined if the router refuses or does not answer. */
export function mapPortsByNatPmp(
  gateway: Gateway,
  ports: readonly number[]
): Promise<PortMappings | undefined> {
  return holdLeases(ports.map((port) => lease(gateway, port)))
}

async function lease(gateway: Gateway, internalPort: number): Promise<PortLease> {
  const map = async (externalPort: number): Promise<Mapping> => {
    const mapping = await exchange(gateway, { internalPort, externalPort, lifetimeS: LEASE_S })
    if (mapping.externalPort === 0 || mapping.lifetimeS < LEASE_S_MIN)
      throw new Error('the router granted no usable mapping')
    return mapping
  }
  let granted = await map(internalPort)
  return {
    // A router that has restarted may choose another port.
    get externalPort() {
      return granted.externalPort
    },
    lifetimeS: granted.lifetimeS,
    async renew() {
      granted = await map(granted.externalPort)
    },
    release: () => exchange(gateway, { internalPort, externalPort: 0, lifetimeS: 0 })
  }
}

/** @throws if the router refuses or does not answer */
async function exchange({ host, port }: Gateway, wanted: Mapping): Promise<Mapping> {
  const { promise: answer, resolve, reject } = Promise.withResolvers<Buffer>()
  const socket = createSocket('udp4', (datagram) => {
    if (isAnswerTo(wanted, datagram)) resolve(datagram)
  })
  try {
    socket.connect(port, host)
    await once(socket, 'connect')
    socket.on('error', reject) // nothing listens there
    for (const waitMs of WAITS_MS) {
      socket.send(requestOf(wanted))
      const datagram = await within(waitMs, answer)
      if (datagram !== undefined) return mappingIn(datagram)
    }
    throw new Error('the router does not answer NAT-PMP')
  } finally {
    socket.close()
  }
}

function requestOf({ internalPort, externalPort, lifetimeS }: Mapping): Buffer {
  const request = Buffer.alloc(REQUEST_BYTES)
  request.set([VERSION, MAP_TCP])
  request.writeUInt16BE(internalPort, 4)
  request.writeUInt16BE(externalPort, 6)
  request.writeUInt32BE(lifetimeS, 8)
  return request
}

function isAnswerTo({ internalPort }: Mapping, datagram: Buffer): boolean {
  if (datagram.length < RESPONSE_BYTES) return false
  return (
    datagram[0] === VERSION && datagram[1] === RESPONSE + MAP_TCP && datagram.readUInt16BE(8) === internalPort
  )
}

function mappingIn(response: Buffer): Mapping {
  const result = response.readUInt16BE(2)
  if (result !== 0) throw new Error(`the router refused the mapping with code ${result}`)
  return {
    internalPort: response.readUInt16BE(8),
    externalPort: response.readUInt16BE(10),
    lifetimeS: response.readUInt32BE(12)
  }
}
