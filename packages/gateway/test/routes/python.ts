/** The Python program of the docs, as it stands there, against a node in memory. */
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withSite } from '../support/site.ts'
import { serveNode } from '../support/splitting.ts'

const python = suite('python')
const PAGE = new URL('../../../../docs/use/http.md', import.meta.url)
const run = promisify(execFile)

python('a program without a library stores a file, reads it and handles errors', async () => {
  if (!(await run('python3', ['--version']).catch(() => undefined))) return console.log('SKIPPED: no python3')
  const [, program = ''] = /^```python\n([\s\S]*?)^```$/m.exec(await readFile(PAGE, 'utf8')) ?? []
  const home = await mkdtemp(join(tmpdir(), 'cairn-python-'))
  try {
    await withSite(async ({ node, url }) => {
      const api = await serveNode(node, { onStop: () => {} })
      try {
        const text = program.replace('http://127.0.0.1:7401', api.url).replace('http://127.0.0.1:7490', url)
        assert.is.not(text, program)
        const env = { ...process.env, HOME: home }
        await mkdir(join(home, '.cairn'))
        await writeFile(join(home, '.cairn', 'token'), `${node.token}\n`)
        assert.match((await run('python3', ['-c', text], { env })).stdout, /^baf\w+ hello\n$/)
        await writeFile(join(home, '.cairn', 'token'), 'another')
        const failure = await run('python3', ['-c', text], { env }).catch((error) => error.stderr)
        assert.match(failure, /^the token is not valid on this node \(send "authorization: Bearer TOKEN"/)
        const missing = text.replace(/^cid = put.*$/m, 'cid = "bafkqaaa/none"')
        assert.match(
          await run('python3', ['-c', missing], { env }).catch((error) => error.stderr),
          /has no entry none/
        )
      } finally {
        await api.close()
      }
    })
  } finally {
    await rm(home, { recursive: true, force: true })
  }
})

python.run()
