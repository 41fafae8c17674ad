import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Condition, cidOf, type ObjectChange, type StoredObject, settle } from '../../src/index.ts'

type Change = ObjectChange & Condition

const settling = suite('write preconditions')

const [A, B, C] = ['a', 'b', 'c'].map((letter) => letter.repeat(32)) as [string, string, string]
const cid = cidOf(Uint8Array.of(1))
const object = (etag: string) => ({ cid, size: 1, etag, modifiedMs: 0 })
const there = new Map<string, StoredObject>([['old', { key: 'old', ...object(A) }]])
const put = (key: string, etag: string, condition: Condition = {}): Change => {
  return { key, object: object(etag), ...condition }
}

/** The resulting changes of a batch, and which callers were refused. */
async function outcome(...callers: Change[][]) {
  const { changes, refused } = await settle(callers, async (key) => there.get(key))
  const left = Object.fromEntries(changes.map(({ key, object }) => [key, object?.etag]))
  return { left, refused: refused.map((error) => error?.code) }
}

settling('a precondition sees the stored object, or the write of an earlier caller', async () => {
  const failed = 'PRECONDITION_FAILED'
  const cases: [Change[][], Record<string, string | undefined>, (string | undefined)[]][] = [
    [[[put('old', B)]], { old: B }, [undefined]],
    [[[put('old', B, { ifMatch: A })], [put('old', C, { ifMatch: A })]], { old: B }, [undefined, failed]],
    [
      [[put('new', B, { ifNoneMatch: '*' })], [put('new', C, { ifNoneMatch: '*' })]],
      { new: B },
      [undefined, failed]
    ],
    [[[put('old', B, { ifNoneMatch: '*' })]], {}, [failed]],
    [[[put('old', B, { ifNoneMatch: A })]], {}, [failed]],
    [[[put('new', B, { ifMatch: '*' })]], {}, [failed]],
    [[[{ key: 'old' }], [put('old', B, { ifNoneMatch: '*' })]], { old: B }, [undefined, undefined]],
    [[[{ key: 'old', ifMatch: B }], [{ key: 'old', ifMatch: A }]], { old: undefined }, [failed, undefined]]
  ]
  for (const [callers, left, refused] of cases) assert.equal(await outcome(...callers), { left, refused })
})

settling('one failed precondition rejects all changes of its caller', async () => {
  const two = [put('new', B), put('old', B, { ifMatch: C })]
  assert.equal(await outcome(two, [put('new', C, { ifNoneMatch: '*' })]), {
    left: { new: C },
    refused: ['PRECONDITION_FAILED', undefined]
  })
})

settling.run()
