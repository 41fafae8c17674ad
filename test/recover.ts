/** `cairn recover` and `cairn ref resolve` against real nodes. */
// limit: 180 s
// beside others
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from './support/eventually.ts'
import { cairn, clientOf, kill, met, type Node, withNodes } from './support/nodes.ts'

const recovery = suite('recovery of a lost quorum')

recovery(
  'the last of three nodes refuses to guess, and one command makes all names writable again',
  withNodes(async ({ network }) => {
    const nodes = await network(3)
    await met(nodes)
    const [survivor, ...lost] = nodes as [Node, Node, Node]
    const run = (...args: string[]) => cairn(['--home', survivor.home, ...args])
    const client = clientOf([survivor])
    const { cid } = await client.put('content')
    for (const name of ['one', 'two']) await client.refs.set(name, cid)
    await client.refs.set('removed', cid)
    await client.refs.rm('removed')
    assert.match((await run('recover')).stderr, 'Nothing to recover.')
    await kill(lost)
    const dead = async () => (await client.peers()).filter(({ state }) => state === 'dead').length
    await eventually('both are reported dead', 60_000, async () => (await dead()) === 2 || undefined)
    const unknown = await run('ref', 'get', 'three')
    assert.match(unknown.stderr, '(1 of 3 voters online, 2 needed): cannot tell whether it exists')
    const problem = /! one: no quorum \(1 of 3 voters online\)\. Start .+ run: cairn recover$/m
    const [status, doctor] = await Promise.all([run('status'), run('doctor')])
    assert.equal([status.exit, doctor.exit], [6, 1])
    for (const { stdout } of [status, doctor]) assert.match(stdout, problem)
    const headers = { authorization: `Bearer ${survivor.token}` }
    const metrics = await (await fetch(`${survivor.url}/metrics`, { headers })).text()
    assert.ok(Number(/^cairn_names_without_quorum (\d+)$/m.exec(metrics)?.[1]) >= 2, metrics)
    assert.match(metrics, /^cairn_names_forked 0$/m)
    assert.match(
      metrics,
      /^cairn_name_problem\{.*name="one".*problem="no-quorum",command="cairn recover"\} 1$/m
    )
    const shown = await run('recover')
    assert.is.not(shown.exit, 0)
    assert.match(shown.stdout, /\(directory of names\)[\s\S]*one[\s\S]*two/)
    const done = await run('recover', '--yes')
    assert.is(done.exit, 0, done.stderr)
    for (const name of ['one', 'two']) {
      const { root, epoch } = await client.refs.get(name, { latest: true })
      assert.equal([String(root), epoch], [String(cid), 1])
    }
    assert.is((await client.refs.set('three', cid)).sequence, 1)
    assert.is((await client.refs.set('removed', cid)).epoch, 1)
    assert.equal((await client.status()).nameProblems, [])
    const names = (await client.refs.list({ all: true })).map(({ name }) => name)
    assert.not.ok(
      names.some((name) => name.includes('directory')),
      names.join()
    )
    assert.match((await run('ref', 'resolve', 'one')).stderr, 'one has no fork')
  })
)

recovery.run()
