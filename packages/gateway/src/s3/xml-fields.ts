/** Typed access to the children of an XML element. Unknown and repeated children are refused, not ignored. */
import { S3Error } from './errors.ts'
import type { XmlElement } from './xml.ts'

/** Each method returns undefined for an absent child. @throws S3Error MalformedXML */
export interface Fields<Name extends string> {
  all(name: Name): XmlElement[]
  one(name: Name): XmlElement | undefined
  /** The exact text, because spaces are significant in prefixes and tags. */
  text(name: Name): string | undefined
  integer(name: Name): number | undefined
  boolean(name: Name): boolean | undefined
}

export function malformed(message: string): never {
  throw new S3Error('MalformedXML', message)
}

/** @throws S3Error MalformedXML if the element has a child that is not in `names` */
export function fieldsOf<const Name extends string>(
  parent: XmlElement,
  names: readonly Name[]
): Fields<Name> {
  const unknown = parent.children.find(({ name }) => !names.includes(name as Name))
  if (unknown !== undefined)
    malformed(`${parent.name} cannot contain ${unknown.name.slice(0, 100)}, only ${names.join(', ')}.`)
  if (parent.text.trim() !== '') malformed(`${parent.name} must contain elements, not text.`)
  const all = (name: Name): XmlElement[] => parent.children.filter((child) => child.name === name)
  const one = (name: Name): XmlElement | undefined => {
    const [first, second] = all(name)
    return second === undefined ? first : malformed(`${parent.name} has more than one ${name}.`)
  }
  const text = (name: Name): string | undefined => {
    const child = one(name)
    return child && textOf(child)
  }
  const matching = (name: Name, form: RegExp, expected: string): string | undefined => {
    const value = text(name)?.trim()
    return value === undefined || form.test(value) ? value : malformed(`${name} must be ${expected}.`)
  }
  return {
    all,
    one,
    text,
    integer(name) {
      const value = matching(name, /^-?\d{1,15}$/, 'an integer')
      return value === undefined ? undefined : Number(value)
    },
    boolean(name) {
      const value = matching(name, /^(true|false)$/i, 'true or false')
      return value === undefined ? undefined : value.toLowerCase() === 'true'
    }
  }
}

/** `fieldsOf` for the root of a document. */
export function rootFields<const Name extends string>(
  root: XmlElement,
  rootName: string,
  names: readonly Name[]
): Fields<Name> {
  return root.name === rootName ? fieldsOf(root, names) : malformed(`The root element must be ${rootName}.`)
}

export function textOf({ name, text, children }: XmlElement): string {
  return children.length === 0 ? text : malformed(`${name} must contain text, not elements.`)
}
