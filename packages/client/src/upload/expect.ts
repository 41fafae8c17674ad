/** Verification of a put's files against expected digests. Any mismatch fails the put and names the files. */
import {
  type Digested,
  type DigestName,
  inOrder,
  type NamedDigest,
  parseDigest,
  parseSums,
  type Sum
} from '@cairn/blocks'
import { CairnError } from '@cairn/core'

/**
 * Expected digests: `sha256:HEX` (or md5, sha1, sha512) for one file, or the text of a checksum file in
 * coreutils or BSD format. `except`: a file that may be unlisted, such as the checksum file itself. `name`:
 * the name under which a single file is listed, if it differs from the pin's.
 */
export type Expect = string | { sums: string; except?: string; name?: string }

/** Problems listed in an error. The rest are only counted. */
const LISTED_MAX = 20

export interface Expectation {
  /** The digests that must be computed. */
  readonly names: readonly DigestName[]
  /** Called for each file. */
  see(file: Digested): void
  /** Call this once all files were seen. @throws CairnError DIGEST_MISMATCH, BAD_REQUEST */
  end(root: 'file' | 'directory'): void
}

/** @param name the name of the pin. @throws CairnError BAD_REQUEST */
export function expectation(expect: Expect, name: string): Expectation {
  if (typeof expect === 'string') return singleExpectation(parseDigest(expect))
  const listedAs = expect.name ?? name.replace(/\/$/, '')
  return listExpectation(parseSums(expect.sums), { pinnedAs: name, name: listedAs, except: expect.except })
}

function singleExpectation(expected: NamedDigest): Expectation {
  const problems: string[] = []
  return {
    names: [expected.name],
    see: (file) => problems.push(...differences(file, [{ ...expected, path: file.path }])),
    end(root) {
      if (root === 'directory') {
        throw new CairnError('BAD_REQUEST', 'a single digest was given, but this is a directory', {
          hint: 'give a checksum file: --expect @SHA256SUMS'
        })
      }
      refuse(problems)
    }
  }
}

interface Listing {
  name: string
  pinnedAs: string
  except: string | undefined
}

function listExpectation(sums: readonly Sum[], { name, pinnedAs, except }: Listing): Expectation {
  const list = listOf(sums, name)
  const seen = new Set<string>()
  const problems: string[] = []
  return {
    names: inOrder(sums.map((sum) => sum.name)),
    see(file) {
      const path = list.find(file.path) ?? (file.path === pinnedAs ? list.alone() : undefined)
      if (path !== undefined) seen.add(path)
      if (file.path === except) return // it can't hold its own digest, though `sha256sum *` lists it
      if (path === undefined) problems.push(`${file.path}: not listed`)
      else problems.push(...differences(file, list.sums.get(path) as Sum[]))
    },
    end(root) {
      // a single file may be checked against a list of many
      const missing = root === 'file' ? [] : [...list.sums.keys()].filter((path) => !seen.has(path))
      refuse([
        ...problems,
        ...missing.map((path) => `${path || 'a digest without a name'}: listed, but missing`)
      ])
    }
  }
}

interface List {
  /** The digests, by path as listed. */
  readonly sums: ReadonlyMap<string, Sum[]>
  /**
   * The listed path of a file of the tree: relative to the directory, relative to its parent, or absolute.
   */
  find(path: string): string | undefined
  /** The listed path of a single file: any path with its name, or a sole nameless entry. */
  alone(): string | undefined
}

function listOf(all: readonly Sum[], name: string): List {
  const sums = new Map<string, Sum[]>()
  for (const sum of all) {
    const path = sum.path.replace(/^(\.\/)+/, '')
    sums.set(path, [...(sums.get(path) ?? []), sum])
  }
  const paths = [...sums.keys()]
  /** Listed paths by normalized form, for use if there is no exact match. Undefined if ambiguous. */
  const expected = new Map<string, string | undefined>()
  for (const path of paths)
    expected.set(normalizePath(path), expected.has(normalizePath(path)) ? undefined : path)
  const bases = ['', `${name}/`, baseOf([...expected.keys()], normalizePath(name))]
  return {
    sums,
    find(path) {
      const as = bases.map((base) => base + path)
      return (
        as.find((one) => sums.has(one)) ??
        as.map((one) => expected.get(normalizePath(one))).find((one) => one !== undefined)
      )
    },
    alone() {
      const own = normalizePath(name)
      const named = paths.find(
        (path) => normalizePath(path) === own || normalizePath(path).endsWith(`/${own}`)
      )
      return named ?? (paths.length === 1 && NAMELESS.has(paths[0] as string) ? paths[0] : undefined)
    }
  }
}

/** The names under which digests of standard input, or without a name, are listed. */
const NAMELESS: ReadonlySet<string> = new Set(['', '-', 'stdin'])

/**
 * Normalizes a path: Windows uses backslashes, macOS decomposes accents, and editors leave trailing spaces.
 */
function normalizePath(path: string): string {
  return path
    .normalize('NFC')
    .replaceAll('\\', '/')
    .replace(/^(\.\/)+/, '')
    .trimEnd()
}

/** The tree's prefix in absolute paths (as from `Get-FileHash`): up to its name, or the common directory. */
function baseOf(paths: readonly string[], name: string): string {
  const [first = ''] = paths
  if (!paths.every((path) => /^(?:[a-z]:)?\//i.test(path))) return ''
  let common = first.slice(0, first.lastIndexOf('/') + 1)
  while (!paths.every((path) => path.startsWith(common))) {
    common = common.slice(0, common.lastIndexOf('/', common.length - 2) + 1)
  }
  const at = common.lastIndexOf(`/${name}/`)
  return at < 0 ? common : common.slice(0, at + name.length + 2)
}

function differences({ path, digests }: Digested, sums: readonly Sum[]): string[] {
  return sums
    .filter(({ name, hex }) => digests[name] !== hex)
    .map(({ name, hex }) => `${path}: ${name} is ${digests[name]}, expected ${hex}`)
}

function refuse(problems: readonly string[]): void {
  if (problems.length === 0) return
  const more = problems.length - LISTED_MAX
  const named = [...problems.slice(0, LISTED_MAX), ...(more > 0 ? [`and ${more} more`] : [])]
  const what = problems.length === 1 ? '' : `${problems.length} files do not match the expected digests:\n`
  throw new CairnError('DIGEST_MISMATCH', what + named.join('\n'), {
    hint: 'nothing was pinned; check these files and their expected digests'
  })
}
