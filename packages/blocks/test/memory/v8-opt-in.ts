/** V8 tuning is opt-in. Each case runs in its own process, since the opt-in cannot be undone. */
import { execFileSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const source = (path: string): string => JSON.stringify(new URL(`../../src/${path}`, import.meta.url).href)

/** The V8 flags that a process sets while it allocates block buffers and hashes. */
function flagsSet(optIn: boolean, version = process.versions.v8): string {
  const program = `
    import { syncBuiltinESMExports } from 'node:module'
    import v8 from 'node:v8'
    Object.defineProperty(process.versions, 'v8', { value: '${version}' })
    const set = v8.setFlagsFromString
    v8.setFlagsFromString = (flags) => (console.log(flags), set(flags))
    syncBuiltinESMExports()
    const { enableV8Tuning, recordGarbage, setYoung } = await import(${source('index.ts')})
    const { endWarmUp, hashOffThread, paged } = await import(${source('hashing.ts')})
    if (${optIn}) enableV8Tuning()
    if (${optIn}) setYoung(2 ** 20)
    recordGarbage(2 ** 26)
    endWarmUp()
    await hashOffThread('sha256', paged(2 ** 20))`
  const args = [...process.execArgv, '--input-type=module', '--eval', program]
  return execFileSync(process.execPath, args, { encoding: 'utf8' })
}

const optIn = suite('V8 opt-in')

optIn('no V8 flag is set by default', () => {
  assert.is(flagsSet(false), '')
})

optIn('enableV8Tuning turns on forced collections', () => {
  assert.match(flagsSet(true), /--expose-gc/)
})

optIn('an untested version of V8 is not tuned, and still hashes', () => {
  assert.is(flagsSet(true, '99.1.0'), '')
})

optIn.run()
