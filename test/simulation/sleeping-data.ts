// limit: 300 s
// beside others
/** Reads and restores of data whose holders are asleep, and are never online together. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import { formFriendsNetwork, randomFiles, untilConnected, untilOffline } from './scenario/network.ts'
import { MINUTE, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const BACKUPS = { plain: '--no-encrypt', secret: '--encrypt' }
/** Each visit of both holders gets at least one block deeper: root, head, two folders, file and leaf. */
const DEPTH_BLOCKS = 6

const finished = (files: Files): Files =>
  Object.fromEntries(Object.entries(files).filter(([path]) => !path.endsWith('.part')))

test('a restore names the machines to switch on, delivers the rest, and can wait for them', () =>
  simulate(SEED, async (sim) => {
    const [server, reader, bob, cat] = [
      sim.host('server'),
      sim.host('reader'),
      sim.host('bob'),
      sim.host('cat')
    ]
    await formFriendsNetwork(sim, [
      [server, '--capacity 0'],
      [reader, '--capacity 0'],
      [bob, '--capacity 64MiB'],
      [cat, '--capacity 64MiB']
    ])
    const switchOff = async (host: Host): Promise<void> => {
      await host.shutDown()
      await untilOffline(sim, reader, [host])
    }
    const switchOn = async (host: Host): Promise<void> => {
      await host.start('start')
      await untilConnected(sim, [reader, host])
    }
    // With one copy, each block is on only one of the two holders.
    const files = {
      ...randomFiles(sim, 'letter', 24, 3_000),
      ...randomFiles(sim, 'old/note', 4, 3_000),
      film: sim.random.bytes(3_000_000)
    }
    bob.writeFiles('/home', files)
    for (const [name, flag] of Object.entries(BACKUPS))
      await bob.cairn(`backup /home --name ${name} --replicas 1 ${flag}`)
    const { stdout: phrase } = await bob.cairn('key phrase')
    await reader.cairn('key recover', { stdin: phrase })
    await sim.sleep(MINUTE) // the holders confirm their copies
    await switchOff(bob)
    await switchOff(cat)
    // The reader's check of its names has cached their folders.
    await reader.shutDown()
    reader.writeFiles(`${DATA_DIRECTORY}/tree-cache`, {})
    await reader.start('start')
    await untilConnected(sim, [reader, server])

    const asleep = /machines that are asleep: (bob|cat)\b/
    const { stderr } = await reader.cairn('restore plain --target /resumed', { exit: 5, prints: asleep })
    assert.match(stderr, 'or add --wait')
    for (const command of ['ls secret', 'cat plain/film', 'get secret -o /none'])
      await reader.cairn(command, { exit: 5, prints: asleep })
    await reader.cairn('restore plain --target /none --wait --timeout 20s', {
      exit: 5,
      prints: /Waiting for .*longer than --timeout/s
    })
    const [first, second] = asleep.exec(stderr)?.[1] === 'bob' ? [bob, cat] : [cat, bob]
    let running = 3
    const waits = Promise.all(
      ['plain --target /plain', 'secret --target /secret --json', 'secret/old --target /old'].map((line) =>
        reader.cairn(`restore ${line} --wait`).finally(() => running--)
      )
    )
    await sim.sleep(5 * SECOND)

    await switchOn(first)
    const partial = await reader.cairn('restore plain --target /resumed --json', { exit: 5 })
    const [{ missing }, { error }] = partial.stdout.split('\n').map((line) => JSON.parse(line))
    assert.equal(missing.switchOn, [second.name])
    assert.match(error.hint, `switch on ${second.name}, and run the command again, or add --wait`)
    const delivered = Object.entries(finished(reader.readFiles('/resumed')))
    assert.ok(delivered.length > 0 && missing.entries > 0)
    for (const [path, content] of delivered) assert.equal(content, (files as Files)[path], path)

    let [online, offline] = [first, second]
    for (let visits = 0; ; visits++) {
      await sim.sleep(MINUTE / 2)
      if (running === 0) break
      assert.ok(visits <= 2 * DEPTH_BLOCKS, 'the restores have not ended')
      await switchOff(online)
      await switchOn(offline)
      ;[online, offline] = [offline, online]
    }
    const [plain, secret] = await waits
    assert.match(plain?.stderr ?? '', `Waiting for ${first.name}.`)
    assert.match(secret?.stdout ?? '', '"waiting":{')
    for (const name of Object.keys(BACKUPS)) assert.equal(reader.readFiles(`/${name}`), files, name)
    assert.is(Object.keys(reader.readFiles('/old')).length, 4)

    await switchOn(offline)
    await reader.cairn('restore plain --target /resumed', { prints: /already present and correct/ })
    assert.equal(reader.readFiles('/resumed'), files)

    await switchOff(second)
    const abandoned = reader.cairn('restore plain --target /late --wait', {
      exit: 5,
      prints: /could not be read/
    })
    await sim.sleep(MINUTE / 2)
    await reader.cairn(`expel ${second.name} --yes`)
    assert.not.match((await abandoned).stderr, 'that are asleep')
  }))

test.run()
