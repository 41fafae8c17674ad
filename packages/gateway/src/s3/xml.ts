/**
 * XML writer that escapes all text and keeps like elements together, and a strict parser with limits on size
 * and depth.
 */
import { isError } from '@cairn/core'
import { SaxesParser } from 'saxes'
import { S3Error } from './errors.ts'

/** Limit on elements per body: enough for 10,000 parts with three elements and two checksums each. */
const ELEMENTS_MAX = 100_000
/** Limit on nesting. S3's own documents have at most five levels. */
const DEPTH_MAX = 16

/** Serialized XML, which is not escaped again. */
export interface Xml {
  /** Siblings with the same name are written together. */
  readonly name: string
  readonly xml: string
}
export type Content = Xml | string | number | boolean

/**
 * An element. Undefined contents are omitted. Children of the same name follow the first of them, in their
 * order, because parsers that map repeated elements to a list, such as Rust's serde, refuse any other.
 */
export function element(name: string, ...contents: readonly (Content | undefined)[]): Xml {
  const ordered = contents.length > 2 ? [...Map.groupBy(contents, nameOf).values()].flat() : contents
  return { name, xml: `<${name}>${ordered.map(serialize).join('')}</${name}>` }
}

const nameOf = (content: Content | undefined) => (typeof content === 'object' ? content.name : undefined)

function serialize(content: Content | undefined): string {
  if (content === undefined) return ''
  return typeof content === 'object' ? content.xml : escapeXml(String(content))
}

/** An element, or undefined if the content is. */
export function maybe(name: string, content: Content | undefined): Xml | undefined {
  return content === undefined ? undefined : element(name, content)
}

export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'

/** A response document in S3's namespace. */
export function documentOf(name: string, ...contents: readonly (Content | undefined)[]): string {
  const { xml } = element(name, ...contents)
  return XML_DECLARATION.concat(
    `<${name} xmlns="http://s3.amazonaws.com/doc/2006-03-01/"${xml.slice(name.length + 1)}`
  )
}

/** An error document. It has no namespace, or botocore would not find the code. */
export function errorDocument(...contents: readonly Content[]): string {
  return XML_DECLARATION + element('Error', ...contents).xml
}

const NAMED: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }

/** Line endings are escaped too, because parsers normalize them to line feeds. */
function escapeXml(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: keys may have them, and S3 tells them by number
  return text.replace(/[&<>"\u0000-\u001f\u007f-\u009f\ufffe\uffff]/g, (one) => {
    return NAMED[one] ?? `&#x${one.charCodeAt(0).toString(16).toUpperCase()};`
  })
}

export interface XmlElement {
  /** Without a namespace prefix. */
  name: string
  text: string
  children: XmlElement[]
}

/** @throws S3Error MalformedXML, also for a DOCTYPE, whose entities could expand without limit */
export function readXml(bytes: Uint8Array): XmlElement {
  try {
    return parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch (error) {
    throw new S3Error('MalformedXML', `The XML body is malformed: ${messageOf(error)}`)
  }
}

function parse(text: string): XmlElement {
  const top: XmlElement = { name: '', text: '', children: [] }
  const open = [top]
  let elements = 0
  const parser = new SaxesParser()
  parser.on('doctype', () => {
    throw new Error('it has a DOCTYPE')
  })
  parser.on('opentag', ({ name }) => {
    if (++elements > ELEMENTS_MAX) throw new Error(`it has more than ${ELEMENTS_MAX} elements`)
    if (open.length > DEPTH_MAX) throw new Error(`it is nested more than ${DEPTH_MAX} deep`)
    const next = { name: name.slice(name.indexOf(':') + 1), text: '', children: [] }
    open.at(-1)?.children.push(next)
    open.push(next)
  })
  const add = (more: string): void => {
    const last = open.at(-1)
    if (last !== undefined) last.text += more
  }
  parser.on('text', add)
  parser.on('cdata', add)
  parser.on('closetag', () => open.pop())
  parser.write(text).close()
  const root = top.children[0]
  if (root === undefined) throw new Error('it is empty')
  return root
}

/** The text of the first child of that name. */
export function childText(parent: XmlElement, name: string): string | undefined {
  return parent.children.find((child) => child.name === name)?.text
}

function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error)
}
