/**
 * The emulator's process. It carries each IPv4 packet over its sender's uplink and its receiver's downlink.
 * The TUN device of site k is descriptor k + 3.
 */
import { read, writeSync } from 'node:fs'
import type { Line } from './emulator.ts'
import { createLink, type Direction } from './link-model.ts'

const FIRST_DESCRIPTOR = 3
const MTU = 1_500
/** Offset of the destination address in an IPv4 header. */
const DESTINATION = 16

type Forward = (packet: Buffer, atMs: number) => void

function delayed(direction: Direction, deliver: Forward): Forward {
  const arrivalOf = createLink(direction)
  const inTransit: { packet: Buffer; atMs: number }[] = []
  const deliverDue = (): void => {
    const nowMs = performance.now()
    for (let next = inTransit[0]; next !== undefined; next = inTransit[0]) {
      if (next.atMs > nowMs) return void setTimeout(deliverDue, next.atMs - nowMs)
      inTransit.shift()
      deliver(next.packet, next.atMs)
    }
  }
  return (packet, nowMs) => {
    const atMs = arrivalOf(packet.length, nowMs)
    if (atMs !== undefined && inTransit.push({ packet, atMs }) === 1) deliverDue()
  }
}

const lines = JSON.parse(process.argv[2] ?? '') as Required<Line>[]
const addresses = lines.map(({ address }) => Buffer.from(address.split('.').map(Number)).readUInt32BE())
/** The site with this address, or else the first in its /24. */
function siteOf(address: number): number {
  const site = addresses.indexOf(address)
  return site >= 0 ? site : addresses.findIndex((one) => one >>> 8 === address >>> 8)
}
// A round trip crosses four links, and each packet two.
const directionOf = ({ rttMs, queueMs, loss }: Line, mbit: number) => ({
  mbit,
  delayMs: rttMs / 4,
  queueMs,
  loss: loss / 2
})
const downlinks = lines.map((line, k) =>
  delayed(directionOf(line, line.downMbit), (packet) => writeSync(FIRST_DESCRIPTOR + k, packet))
)
for (const [k, line] of lines.entries()) {
  const uplink = delayed(directionOf(line, line.upMbit), (packet, atMs) =>
    downlinks[siteOf(packet.readUInt32BE(DESTINATION))]?.(packet, atMs)
  )
  const readNext = (): void =>
    read(FIRST_DESCRIPTOR + k, Buffer.allocUnsafe(MTU), 0, MTU, null, (error, length, buffer) => {
      if (error !== null) throw error
      readNext()
      if (buffer.readUInt8(0) >> 4 === 4) uplink(buffer.subarray(0, length), performance.now())
    })
  readNext()
}
// A normal exit would wait for the blocked reads.
const end = () => process.kill(process.pid, 'SIGKILL')
process.on('uncaughtException', (error) => {
  console.error(error)
  end()
})
process.stdin.on('end', end).resume()
console.log('ready')
