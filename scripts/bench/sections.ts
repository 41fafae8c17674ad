/** The generated sections of a page, each between `<!-- NAME: begin -->` and `<!-- NAME: end -->`. */
import { readFile, writeFile } from 'node:fs/promises'

/** The text of each section, by its name. */
export type Sections = Readonly<Record<string, string>>

export const README = new URL('../../README.md', import.meta.url)
export const BENCHMARKS_PAGE = new URL('../../docs/reference/benchmarks.md', import.meta.url)

/** @throws Error if the page lacks the markers of a section */
export function withSections(page: string, sections: Sections): string {
  return Object.entries(sections).reduce((text, [name, section]) => {
    const [begin, end] = [`<!-- ${name}: begin -->\n`, `<!-- ${name}: end -->`]
    const [from, to] = [text.indexOf(begin), text.indexOf(end)]
    if (from < 0 || to < from) throw new Error(`the page has no \`${begin.trim()}\` and \`end\` lines`)
    return `${text.slice(0, from)}${begin}${section}\n${text.slice(to)}`
  }, page)
}

export async function writeSections(page: URL, sections: Sections): Promise<void> {
  await writeFile(page, withSections(await readFile(page, 'utf8'), sections))
}
