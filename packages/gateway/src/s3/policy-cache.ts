/** The statements of stored policies, cached by their text: keys and settings are often read again. */
import { createLru } from '@cairn/core'
import { type PolicyOwner, type PolicyStatement, parsePolicy } from './policy-parser.ts'

/** Cached policies of keys, and as many of buckets. */
const POLICIES_MAX = 1_000

function cachedParser(owner: PolicyOwner): (policy: string) => readonly PolicyStatement[] {
  const policies = createLru<string, readonly PolicyStatement[]>({ max: POLICIES_MAX })
  return (policy) => {
    const statements = policies.get(policy) ?? parsePolicy(policy, owner)
    policies.set(policy, statements)
    return statements
  }
}

export const parseKeyPolicy = cachedParser('key')
export const parseBucketPolicy = cachedParser('bucket')
