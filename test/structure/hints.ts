/** Error hints in libraries are read by programmers, so each CLI command in one must translate to a call. */
// beside others
import { hintAsCall } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { filesBelow, none, textOf } from './tree.ts'

const LIBRARIES = ['core', 'blocks', 'store', 'node', 'client']
const HINT = /\bhint(?::| =)\s*(['`])((?:\\.|(?!\1)[^\\])*)\1/g
const COMMAND = /\bcairn (?!that\b|on\b)[a-z]+|--[a-z]/

const hints = suite('hints')

hints('each command in a library hint has an equivalent API call', () => {
  let commands = 0
  const found = LIBRARIES.flatMap((name) =>
    filesBelow(`packages/${name}/src`, '.ts').flatMap((path) =>
      [...textOf(path).matchAll(HINT)].flatMap(([, , hint = '']) => {
        if (COMMAND.test(hint)) commands++
        return COMMAND.test(hintAsCall(hint)) ? [`${path}: ${hintAsCall(hint)}`] : []
      })
    )
  )
  none(found, 'add the command to CALLS in packages/core/src/base/hints.ts')
  assert.ok(commands > 20, `only ${commands} hints with commands were found`)
})

hints.run()
