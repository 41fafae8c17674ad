import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError } from '../../src/base/errors.ts'
import { hintAsCall } from '../../src/base/hints.ts'

const hints = suite('hints')

hints('translates CLI commands to library calls', () => {
  const reported = [
    ['is the node running? `cairn start` starts one', 'is the node running? createNode({ home }) starts one'],
    [
      'cairn ref get photos/2024 shows them; cairn ref set NAME CID --settle puts yours in their place',
      "client.refs.get('photos/2024') shows them; client.refs.set with { settle: true } puts yours"
    ],
    ['cairn status bafyx tells who should hold it', "client.status('bafyx') tells who should hold it"],
    ['stop that node first, or give this one another directory with --home', 'with `home`'],
    ['cairn token add --may name:album', "client.admin.tokens.add({ may: ['name:album'] })"],
    ['wait for a member', 'wait for a member'],
    ['run the newer cairn that wrote it', 'run the newer cairn that wrote it']
  ] as const
  for (const [hint, call] of reported) assert.match(hintAsCall(hint), call)
})

hints('an error has both hints, and its JSON carries the CLI one', () => {
  const error = new CairnError('NOT_FOUND', 'x', { hint: 'cairn peers shows them' })
  assert.equal([error.hint, error.shellHint], ['client.peers() shows them', 'cairn peers shows them'])
  const again = CairnError.from(JSON.parse(JSON.stringify(error)))
  assert.equal([again.hint, again.shellHint], [error.hint, error.shellHint])
  assert.is(new CairnError('FULL', 'x').shellHint, undefined)
})

hints.run()
