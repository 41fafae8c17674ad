// A journal on Helia: each line of the input becomes a file, whose blocks Cairn stores.
// The program knows one URL. If that node stops answering, the client continues with another.
import { createInterface } from 'node:readline'
import { unixfs } from '@helia/unixfs'
import { createClient } from 'cairn-client'
import { cairnBlockstore } from 'cairn-client/blockstore'
import { createHeliaLight } from 'helia'

const client = createClient({ url: process.env.CAIRN_URL, token: process.env.CAIRN_TOKEN })
// This Helia has no peers. `createHelia` takes the same option, and also serves the blocks to IPFS.
const helia = await createHeliaLight({ blockstore: cairnBlockstore(client, 'journal') }).start()
const files = unixfs(helia)

for await (const line of createInterface({ input: process.stdin })) {
  const cid = await files.addBytes(new TextEncoder().encode(line))
  console.log(`${cid}`) // the entry is durable by now
}
await helia.stop()
