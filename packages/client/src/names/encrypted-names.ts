/**
 * Encrypted names, which nodes store but cannot read. A client with the encryption key looks them up and
 * lists them in plain text. A name stays encrypted or plain, as it was created.
 */
import { hideName, openLabel, openName } from '@cairn/blocks'
import { CairnError, fromRefName, refNameArgument, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { listOf } from '../nodes/list.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import { removedIfExpired } from './read-before-update.ts'
import type { Ref, RefListOptions, RefOptions, RefSetOptions, Refs, UploadRefs } from './ref-types.ts'
import { readsFrom } from './refs.ts'
import { checkNewName, type FindName, type NameLookups, nameFinder } from './target.ts'

export interface Named {
  name: string
  /** The encrypted form that nodes see, if the name is hidden. */
  hiddenAs?: string
  /** `pin` for a pin, whose name is a label and is encrypted differently. */
  kind?: string
  root?: CID | undefined
}

/** Decrypts a name for its owner. A plain name is unchanged. */
export type DecryptName = <T extends Named>(named: T) => Promise<T>

export function nameDecryptor(secrets: readonly Uint8Array[]): DecryptName {
  return async (named) => {
    for (const secret of secrets) {
      const found = named.kind === 'pin' ? await withLabel(secret, named) : await withName(secret, named)
      if (found !== undefined) return found
    }
    return named
  }
}

async function withName<T extends Named>(secret: Uint8Array, named: T): Promise<T | undefined> {
  const name = await openName(secret, named.name)
  return name === undefined ? undefined : { ...named, name: fromRefName(name), hiddenAs: named.name }
}

async function withLabel<T extends Named>(secret: Uint8Array, named: T): Promise<T | undefined> {
  const name = named.root === undefined ? named.name : await openLabel(secret, named.root, named.name)
  return name === named.name ? undefined : { ...named, name }
}

/** Wraps the refs API so that it also finds encrypted names. */
export function withHiddenNames(
  all: UploadRefs,
  secrets: readonly Uint8Array[],
  isEncrypted: (root: CID, signal: AbortSignal | undefined) => Promise<boolean>
): UploadRefs {
  const { creator, ...refs } = all
  const [first] = secrets
  if (first === undefined) return all
  const decryptName = nameDecryptor(secrets)
  /** Returns the encrypted name, and its ref unless that is absent, removed or expired. */
  const find = async (typed: string, options: RefOptions & { latest?: boolean } = {}) => {
    const name = await hideName(first, toRefName(typed))
    if (name === undefined) return undefined
    const owner = options.owner ?? (await creator?.(options.signal))
    const ref = await removedIfExpired(
      refs.get(name, { ...options, ...(owner === undefined ? {} : { owner }) })
    ).catch(rethrowAs(typed, name))
    const hasForks = (ref?.forks.length ?? 0) > 0
    return {
      name,
      ref: ref?.root === undefined ? undefined : ref,
      hasForks,
      isExpired: ref?.expired === true
    }
  }
  const get: Refs['get'] = async (name, options) => {
    const hidden = await find(name, options).catch(async (error: unknown) => {
      // Ruling out the encrypted form needs a quorum. A read that may be stale settles for the plain name,
      // and so does a token that may read only that.
      const mayBeStale = CairnError.is(error, 'TOO_FEW_REPLICAS') && options?.latest !== true
      if (!mayBeStale && !CairnError.is(error, 'FORBIDDEN')) throw error
      const ref = await undefinedIfNotFound(refs.get(name, options))
      if (ref?.root === undefined) throw error
      return { name, ref, hasForks: false, isExpired: false }
    })
    if (hidden?.ref !== undefined) return await decryptName(hidden.ref)
    // A removed name can still have forks to resolve, and an expired one is reported as such.
    const prefersHidden =
      (hidden?.hasForks || hidden?.isExpired) && !(await isReadable(refs, name, options ?? {}))
    return await decryptName(await refs.get(prefersHidden ? hidden.name : name, options))
  }
  const findName = nameFinder({ get, owners: refs.owners })
  const findHidden: FindName = async (name, options) => {
    const hidden = await find(name, options)
    return hidden?.ref && (await decryptName(hidden.ref))
  }
  /** A lookup of a plain name would show the node a path within encrypted content, or what may be such. */
  const findLonger: NameLookups['findLonger'] = async ({ root, ref }, signal) => {
    if (ref.hiddenAs !== undefined) return findHidden
    try {
      return (await isEncrypted(root, signal)) ? findHidden : findName
    } catch (error) {
      if (!CairnError.is(error)) throw error
      return findHidden
    }
  }
  /** The form of a name that an update uses. A renewal or removal also applies to an expired name. */
  const nameToSet = async (
    name: string,
    { hide = false, signal }: RefSetOptions,
    { mayCreate = true } = {}
  ): Promise<string> => {
    const hidden = await find(name, { signal })
    const prefersHidden = hide || (!mayCreate && hidden?.isExpired === true)
    const isHidden =
      hidden?.ref !== undefined || (prefersHidden && !(await isReadable(refs, name, { signal })))
    if (isHidden && hidden === undefined) throw tooLong(name)
    return isHidden && hidden !== undefined ? hidden.name : name
  }
  const listSpellings = async (name: string, options: RefListOptions): Promise<Ref[]> => {
    const spellings = [name, await hideName(first, toRefName(name))].filter((one) => one !== undefined)
    return (await Promise.all(spellings.map((one) => refs.list({ ...options, name: one })))).flat()
  }
  return {
    ...refs,
    ...readsFrom({ get, findLonger }),
    get,
    async set(name, root, options = {}) {
      await checkNewName(findName, { name, root }, options.signal)
      const stored = await nameToSet(name, options, { mayCreate: root !== 'same' })
      return await decryptName(await refs.set(stored, root, options).catch(rethrowAs(name, stored)))
    },
    sharedName: async (name, options) => await refs.sharedName(await nameToSet(name, options), options),
    async rm(name, options = {}) {
      const stored = await nameToSet(name, { signal: options.signal }, { mayCreate: false })
      return await decryptName(await refs.rm(stored, options).catch(rethrowAs(name, stored)))
    },
    list: ({ name, ...options } = {}) =>
      listOf(async function* () {
        const listed = name === undefined ? refs.list(options) : await listSpellings(name, options)
        for await (const ref of listed) yield await decryptName(ref)
      })
  }
}

/** Reports a missing quorum under the name that the user typed, instead of the one that nodes see. */
function rethrowAs(typed: string, stored: string): (error: unknown) => never {
  return (error) => {
    if (typed === stored || !CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    const message = error.message.replace(stored, () => typed)
    const hint = error.shellHint?.replace(refNameArgument(stored), () => refNameArgument(toRefName(typed)))
    throw new CairnError(error.code, message, { cause: error, ...(hint && { hint }) })
  }
}

/** Whether this client already has a plain name with this spelling. */
async function isReadable(refs: Refs, name: string, options: RefOptions): Promise<boolean> {
  const found = await removedIfExpired(refs.get(name, { signal: options.signal }))
  return found?.root !== undefined && (await refs.owners(options.signal)).includes(found.owner)
}

function tooLong(name: string): CairnError {
  return new CairnError('BAD_NAME', `${name} is too long to be encrypted`, {
    hint: 'names of encrypted content have up to 155 bytes'
  })
}
