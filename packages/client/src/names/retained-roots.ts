/** The roots whose digest records are searched: the pins, and each state that a name retains, as a pin. */
import { facetsOf } from '@cairn/core'
import type { PinSelection, Searched } from '../download/digest-lookup.ts'
import type { Pins } from './pins.ts'
import type { RefOptions, Refs } from './ref-types.ts'
import { retainedRecords, rootsKept } from './retained-blocks.ts'

/** The digests of strangers may be false, so their roots need `owner`. */
export async function* retainedRoots(
  { pins, refs }: { pins: Pins; refs: Refs },
  { cid, pinsMax, ...options }: RefOptions & PinSelection
): AsyncGenerator<Searched, void> {
  let listed = 0
  for await (const pin of pins.list({ ...options, ...(cid && { cid }) })) {
    yield pin
    if (++listed === pinsMax) break
  }
  for (const ref of await refs.list({ ...options, trusted: true })) {
    const { owner, name, replicas, lifetimeMs } = ref
    const records = retainedRecords(ref)
    const { isDamaged } = facetsOf(ref.metadata)
    for (const [i, root] of rootsKept(ref).entries()) {
      const digests = records[i]
      const details = {
        owner,
        root,
        upload: '',
        name,
        replicas,
        lifetimeMs,
        blocks: 0,
        bytes: 0,
        createdMs: 0,
        isEarlier: i > 0,
        ...(isDamaged && { isDamaged })
      }
      yield digests === undefined ? details : { ...details, digests }
    }
  }
}
