/** Alert rules, their timing, and the delivery of alerts. */
import { chmod, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { deliveries, mailText } from '../../src/local/alert-delivery.ts'
import { watchNode } from '../../src/local/alert-monitor.ts'
import { type ActiveAlerts, type NodeSnapshot, noticesDue } from '../../src/local/alert-rules.ts'
import { hasDesktop, notificationCommand } from '../../src/local/desktop-notification.ts'
import { until } from '../../src/local/processes.ts'
import { callWebhook } from '../../src/local/webhook.ts'
import { inTempFolder } from '../support/run.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

function seen(
  changes: Partial<NodeSnapshot['status']> = {},
  state: 'alive' | 'dead' = 'alive',
  diskBytes = 10
): NodeSnapshot {
  const usage = { diskBytes, capacity: 100, full: false, readOnly: false }
  const cellar = { id: 'cellar' as PeerId, name: 'cellar', state, self: false }
  return {
    status: { verdict: 'healthy', reason: 'all is there', usage, disks: [], ...changes },
    peers: [cellar]
  }
}

const notices = suite('notices')

notices('each problem is reported once after its delay, and again when it is resolved', () => {
  const troubles: ActiveAlerts = {}
  const reported = (what: NodeSnapshot, atMs: number) =>
    noticesDue(troubles, what, atMs).map(({ text }) => text)
  const risk = seen({ verdict: 'at-risk', reason: 'one copy is left' })
  assert.equal(reported(risk, 0), [], 'a repair may be under way')
  assert.equal(reported(seen(), 5 * MINUTE), [], 'and was')
  assert.equal(reported(risk, 6 * MINUTE), [])
  assert.equal(reported(risk, 16 * MINUTE), ['data is at risk: one copy is left'])
  assert.equal(reported(risk, 17 * MINUTE), [])
  const lost = seen({ verdict: 'lost', reason: '2 blocks have no copy' })
  assert.equal(reported(lost, 18 * MINUTE), ['data is lost: 2 blocks have no copy'])
  assert.equal(reported(seen(), 19 * MINUTE), ['the data is healthy: all is there'])

  assert.equal(reported(seen({}, 'dead'), 0), [])
  const kept = JSON.parse(JSON.stringify(troubles)) as ActiveAlerts // a restart of the node
  assert.equal(noticesDue(kept, seen({}, 'dead'), 23 * HOUR), [])
  assert.match(
    noticesDue(kept, seen({}, 'dead'), 24 * HOUR)[0]?.text ?? '',
    'cellar has been offline for a day'
  )
  assert.match(noticesDue(kept, seen(), 30 * HOUR)[0]?.text ?? '', 'cellar is back')

  troubles['member cellar'] = { sinceMs: 0, told: false }
  assert.equal(reported(seen({}, 'alive', 90), 0), ['the disk is nearly full: 90 B of 100 B'])
  assert.equal(reported(seen({}, 'alive', 86), 1), [], 'still')
  assert.equal(reported(seen({}, 'alive', 84), 2), ['the disk has free space again: 84 B are used'])
  const filled = { ...seen({}, 'alive', 50), freeBytes: 4 }
  assert.equal(reported(filled, 3), ['the disk is nearly full: 50 B of 54 B'], 'others filled it')
})

notices('a problem recorded while the clock was ahead is reported on time', () => {
  const troubles: ActiveAlerts = {}
  assert.equal(noticesDue(troubles, seen({}, 'dead'), 9_000 * HOUR), [])
  assert.equal(noticesDue(troubles, seen({}, 'dead'), HOUR), [])
  assert.is(noticesDue(troubles, seen({}, 'dead'), 25 * HOUR).length, 1)
})

const HOSTILE = 'old "pc"; $(touch x) `touch x`\r\nBcc: all@example.org'

notices('an alert is delivered by URL, command and mail, and its text is never interpreted', async () => {
  if (process.platform === 'win32') return console.log('SKIPPED: needs sh')
  await inTempFolder(async (folder) => {
    const posted: string[] = []
    let refusals = 1
    const server = createServer((req, res) => {
      req.setEncoding('utf8').on('data', (text: string) => posted.push(text))
      req.on('end', () => res.writeHead(refusals-- > 0 ? 503 : 200).end())
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`
    const over = new AbortController()
    const warned: string[] = []
    const status = { verdict: 'lost', reason: HOSTILE, usage: seen().status.usage, disks: [] }
    const node = {
      name: 'pc',
      status: async () => status,
      peers: () => [],
      network: {},
      refs: { list: async () => [] }
    }
    try {
      const receivers = {
        url,
        command: `cat > '${folder}/heard'; printf %s "$CAIRN_NOTICE" >> '${folder}/heard'`
      }
      const watching = watchNode(node as unknown as Parameters<typeof watchNode>[0], {
        home: folder,
        receivers,
        out: { warn: (text) => warned.push(text) },
        signal: over.signal,
        everyMs: 5
      })
      await until(() => (posted.length > 1 ? true : undefined), { limitMs: 10_000 })
      over.abort()
      await watching
    } finally {
      over.abort()
      server.close()
    }
    const text = `data is lost: ${HOSTILE}`
    assert.is(JSON.parse(posted[1] ?? '').text, text, 'a receiver that refused gets it again')
    assert.match(warned[0] ?? '', /could not deliver an alert, and will retry: .* answered 503/)
    assert.is(await readFile(join(folder, 'heard'), 'utf8'), `${text}\n${text}`)

    const sendmail = join(folder, 'sendmail')
    await writeFile(sendmail, `#!/bin/sh\necho "$@" > '${folder}/to'; cat > '${folder}/mail'\n`)
    await chmod(sendmail, 0o755)
    const [send] = deliveries({ mail: 'me@example.org' }, [sendmail])
    await send?.({ about: 'data', isOver: false, text, node: HOSTILE, atMs: 0 })
    assert.is(await readFile(join(folder, 'to'), 'utf8'), '-i -- me@example.org\n')
    const mail = await readFile(join(folder, 'mail'), 'utf8')
    const [head = '', body = ''] = mail.split('\n\n')
    assert.not.match(head, /Bcc/)
    assert.match(Buffer.from(body, 'base64').toString(), text)
    assert.match(
      mailText('a@b\nBcc: c@d', { about: '', isOver: false, text, node: 'x', atMs: 0 }),
      /^To: a@bBcc/
    )
  })
})

notices('a bucket without a quorum is reported with its remedy, and again when it has recovered', () => {
  const problem = { owner: 'x' as PeerId, name: 'a', title: 'a', voters: 3, offline: [], command: 'c' }
  const nameProblems = [{ ...problem, problem: 'no-quorum' as const, message: 'a: no quorum, run: c' }]
  const troubles: ActiveAlerts = {}
  const due = (snapshot: NodeSnapshot, atMs: number) =>
    noticesDue(troubles, snapshot, atMs).map(({ text }) => text)
  assert.equal(due(seen({ verdict: 'at-risk', nameProblems }), 0), [])
  assert.equal(due(seen({ verdict: 'at-risk', nameProblems }), HOUR), ['a: no quorum, run: c'])
  assert.equal(due(seen(), 2 * HOUR), ['all names and buckets have a quorum again'])
})

const NOTICE = { about: 'disk', isOver: false, text: 'full', node: 'attic', atMs: 0 }

notices('credentials in the URL are sent as basic authentication', async () => {
  let authorization: string | undefined
  const server = createServer((req, res) => {
    authorization = req.headers.authorization
    res.writeHead(200, { connection: 'close' }).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    await deliveries({ url: `http://ann:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}/` })[0]?.(
      NOTICE
    )
    assert.is(authorization, `Basic ${btoa('ann:p@ss')}`)
  } finally {
    server.close()
  }
})

notices('a command can open its standard streams by their paths', async () => {
  const [deliver] = deliveries({ command: 'echo >/dev/stdout && cat /dev/stdin >/dev/stderr; exit 3' })
  assert.match((await deliver?.(NOTICE).catch(String)) ?? '', /failed \(3\): full$/)
})

notices('a webhook follows the redirects that keep its method, and names any other failure', async () => {
  const requests: string[] = []
  const server = createServer((req, res) => {
    requests.push(`${req.method} ${req.url} ${req.headers.authorization !== undefined}`)
    const [, status, ...rest] = `${req.url}`.split('/')
    const location = rest[0] === 'other' ? `http://${hostOf(other)}/200` : `/${rest.join('/')}`
    res.writeHead(Number(status), { connection: 'close', location }).end()
  })
  const other = createServer((req, res) => server.emit('request', req, res))
  const hostOf = (one: typeof server) => `127.0.0.1:${(one.address() as AddressInfo).port}`
  for (const one of [server, other]) await new Promise<void>((resolve) => one.listen(0, '127.0.0.1', resolve))
  const call = (method: 'GET' | 'POST', path: string) =>
    callWebhook(`http://ann:secret@${hostOf(server)}${path}`, { method }).then(() => 'sent', String)
  try {
    assert.equal([await call('GET', '/301/302/other'), await call('POST', '/308/200')], ['sent', 'sent'])
    const [gets, posts] = [requests.slice(0, 3), requests.slice(3)]
    assert.equal(gets, ['GET /301/302/other true', 'GET /302/other true', 'GET /200 false'])
    assert.equal(posts, ['POST /308/200 true', 'POST /200 true'])
    assert.match(await call('POST', '/301/200'), 'answered 301, a redirect to')
    assert.match(await call('GET', '/301'.repeat(9)), 'after 5 redirects')
    server.removeAllListeners('request').on('request', (req) => req.destroy())
    assert.match(await call('GET', '/200'), 'cannot be reached: socket hang up')
  } finally {
    for (const one of [server, other]) one.close()
  }
})

notices('a pipeline that hangs is stopped at the time limit', async () => {
  const [deliver] = deliveries({ command: 'sleep 600 | cat' }, [], 100)
  assert.match((await deliver?.(NOTICE).catch(String)) ?? '', 'no result within 0.1 s')
})

notices('an overdue backup is reported once with its error, and again when it has caught up', () => {
  const troubles: ActiveAlerts = {}
  const reported = (what: NodeSnapshot, atMs: number) =>
    noticesDue(troubles, what, atMs).map(({ text }) => text)
  const message = 'the backup photos is overdue: no files'
  const late = { ...seen(), schedules: [{ problem: 'overdue', name: 'photos', message } as const] }
  assert.equal(reported(late, 0), [])
  assert.equal(reported(late, 11 * MINUTE), ['the backup photos is overdue: no files'])
  assert.equal(reported(late, HOUR), [])
  assert.equal(reported(seen(), 2 * HOUR), ['the backup photos is no longer overdue'])
})

notices('the first failure of a backup and a nearly full quota are reported at once', () => {
  const troubles: ActiveAlerts = {}
  const reported = (what: NodeSnapshot) => noticesDue(troubles, what, 0).map(({ text }) => text)
  const using = (usedBytes: number) => seen({ quota: { usedBytes, bytes: 100, eventualBytes: 100 } })
  const schedules = [{ problem: 'failed' as const, name: 'photos', message: 'it has failed' }]
  assert.equal(reported({ ...using(89), schedules }), ['it has failed'])
  assert.equal(reported(using(89)), ['the backup photos has been saved, or is no longer scheduled'])
  assert.match(reported(using(90))[0] ?? '', 'your quota is nearly full: 90 B of 100 B')
  assert.equal([reported(using(86)), reported(using(84))], [[], ['your quota has free space again']])
})

notices('a desktop gets the text as data, and a server gets no notifications', () =>
  inTempFolder(async (PATH) => {
    assert.not(hasDesktop('linux', { DISPLAY: ':0', PATH }))
    await writeFile(join(PATH, 'notify-send'), '')
    assert.equal([hasDesktop('linux', { DISPLAY: ':0', PATH }), hasDesktop('linux', { PATH })], [true, false])
    const text = '<b>"\'; $(id) \\n'
    assert.is(notificationCommand(text, 'linux').args.at(-1), '&#60;b&#62;"\'; $(id) \\\\n')
    for (const platform of ['darwin', 'win32']) {
      const { args, env } = notificationCommand(text, platform)
      assert.equal([args.join().includes('$(id)'), env.CAIRN_NOTICE], [false, text])
    }
  })
)

notices('a node that offers no space is full only when its file system is', () => {
  const relay = seen({ usage: { diskBytes: 10, capacity: 0, full: false, readOnly: false } })
  assert.equal(noticesDue({}, relay, 0), [])
  assert.match(noticesDue({}, { ...relay, freeBytes: 0 }, 0)[0]?.text ?? '', 'the disk is nearly full')
})

notices.run()
