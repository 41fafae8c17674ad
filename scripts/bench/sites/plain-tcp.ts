/** The time that one plain TCP connection needs from one site to another. */
import { type Daemons, run, until } from '../daemons.ts'
import type { Site } from './emulator.ts'

const PORT = 5_001
/** The receiver closes its end once it has read everything. */
const RECEIVER = `net.createServer((socket) => socket.resume()).listen(${PORT})`

export async function plainTcpSeconds(
  from: Site,
  to: Site,
  daemons: Daemons,
  bytes: number
): Promise<number> {
  await daemons.start(...to.command(process.execPath, ['-e', RECEIVER]))
  const send = (count: number) => {
    const sender = `const since = performance.now()
      net.connect(${PORT}, '${to.address}').end(Buffer.alloc(${count})).resume()
        .on('end', () => console.log((performance.now() - since) / 1000))`
    return run(...from.command(process.execPath, ['-e', sender]))
  }
  await until('the receiver listens', () => send(0))
  return Number(await send(bytes))
}
