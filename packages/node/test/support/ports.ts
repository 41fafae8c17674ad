/**
 * Ports for servers that a test restarts. While a server is down, the system may give an ephemeral port to
 * any other socket, so these lie below the ephemeral range.
 */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

const PORT_MIN = 20_000
const PORT_MAX = 32_000
const ATTEMPTS_MAX = 100
const LOOPBACK = '127.0.0.1'

/** A free TCP port. Its UDP twin stays bound until this process exits, so that no other test reserves it. */
export async function reservePort(): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const port = randomInt(PORT_MIN, PORT_MAX)
    const lock = createSocket('udp4').unref()
    try {
      await once(lock.bind(port, LOOPBACK), 'listening')
      const probe = createServer().listen(port, LOOPBACK)
      await once(probe, 'listening')
      await once(probe.close(), 'close')
      return port
    } catch (error) {
      lock.close()
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE' || attempt === ATTEMPTS_MAX) throw error
    }
  }
}
