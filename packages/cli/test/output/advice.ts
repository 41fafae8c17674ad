/** The options that are added to advised commands. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withSelection } from '../../src/output/advice.ts'

const COMMANDS = ['get', 'invite', 'join', 'key', 'ref', 's3', 'start', 'status', 'stop']
const TYPED = { home: 'my home', node: ['a:1', 'b:1'], key: 'mine' }
const HOME = "--home 'my home'"
const NODES = `${HOME} --node a:1 --node b:1`

const advised = (text: string): string => withSelection(text, TYPED, COMMANDS)

const advice = suite('advice')

advice('each command gets the options that it uses, once', () => {
  for (const [text, expected] of Object.entries({
    "check the node's `cairn status`": `check the node's \`cairn ${NODES} --key mine status\``,
    'there is no key: cairn s3 keys add': `there is no key: cairn ${NODES} --key mine s3 keys add`,
    'cairn stop; cairn start --s3': `cairn ${HOME} stop; cairn ${HOME} start --s3`,
    'create it with cairn key new mine': `create it with cairn ${NODES} key new mine`,
    'cairn --key KEY ref recover a': `cairn ${NODES} --key KEY ref recover a`,
    "cairn get 'my cairn status'": `cairn ${NODES} --key mine get 'my cairn status'`,
    'cairn invite on nas, and cairn join X': `cairn invite on nas, and cairn ${HOME} join X`,
    'cairn join X (run cairn invite there)': `cairn ${HOME} join X (run cairn invite there)`
  })) {
    assert.is(advised(text), expected)
    assert.is(advised(expected), expected)
  }
})

advice('commands for other machines, complete commands and other text stay as they are', () => {
  for (const text of [
    'On the other machine: cairn join (the line above)',
    'get a new invite from a node of the network: cairn invite',
    'Others join with this line:\n  cairn join INVITE',
    'cairn invite | ssh HOST cairn join -',
    'cairn join INVITE --home DIR',
    'cairn s3 keys add --help',
    'update cairn on this machine',
    'skipped docs/cairn status.txt and "cairn status"'
  ])
    assert.is(advised(text), text)
})

advice.run()
