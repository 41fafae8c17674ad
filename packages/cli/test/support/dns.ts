/** A loopback DNS server that serves only the given TXT records. */
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'

const HEADER_BYTES = 12
const TXT = 16

/** Answers with these records, or that there is no such name (RFC 1035, section 4). */
export async function withDns(
  records: Readonly<Record<string, readonly string[]>>,
  use: (dns: { resolver: Resolver; requested: string[] }) => Promise<void>
): Promise<void> {
  const socket = createSocket('udp4')
  const requested: string[] = []
  socket.on('message', (query, from) => {
    const { name, end } = nameIn(query)
    requested.push(name)
    const texts = records[name] ?? []
    const header = Buffer.from(query.subarray(0, HEADER_BYTES))
    header.writeUInt16BE(texts.length > 0 ? 0x8180 : 0x8183, 2)
    header.writeUInt16BE(texts.length, 6)
    header.writeUInt32BE(0, 8)
    const answers = texts.map((text) => {
      const data = Buffer.concat([Buffer.of(text.length), Buffer.from(text)])
      const options = Buffer.from([0xc0, HEADER_BYTES, 0, TXT, 0, 1, 0, 0, 0, 60, 0, data.length])
      return Buffer.concat([options, data])
    })
    const request = query.subarray(HEADER_BYTES, end + 4)
    socket.send(Buffer.concat([header, request, ...answers]), from.port, from.address)
  })
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const resolver = new Resolver({ timeout: 5_000, tries: 1 })
  resolver.setServers([`127.0.0.1:${socket.address().port}`])
  try {
    await use({ resolver, requested })
  } finally {
    socket.close()
  }
}

function nameIn(query: Buffer): { name: string; end: number } {
  const labels: string[] = []
  let at = HEADER_BYTES
  for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length))
    at += 1 + length
  }
  return { name: labels.join('.').toLowerCase(), end: at + 1 }
}
