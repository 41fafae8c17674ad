/** JSON parsing with the position of a syntax error, which the messages of `JSON.parse` often lack. */

const SPACE = /[ \t\r\n]*/y
const STRING = /"(?:[ !#-[\]-\uffff]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"/
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/
const TOKEN = new RegExp(`[[\\]{}:,]|${STRING.source}|${NUMBER.source}|true|false|null`, 'y')

/** @param refuse receives the position of the first error, as `line 1, column 2` */
export function parseJson(text: string, refuse: (position: string) => never): unknown {
  try {
    return JSON.parse(text)
  } catch {
    const lines = text.slice(0, errorOffset(text)).split('\n')
    return refuse(`line ${lines.length}, column ${(lines.at(-1) as string).length + 1}`)
  }
}

/** The offset of the first token that the grammar does not allow, or the length of a truncated text. */
function errorOffset(text: string): number {
  /** The closing brackets that are due. */
  const closers: string[] = []
  let expected: 'value' | 'key' | ':' | ',' = 'value'
  for (let offset = 0, previous = ''; ; offset += previous.length) {
    SPACE.lastIndex = offset
    offset += SPACE.exec(text)?.[0].length ?? 0
    TOKEN.lastIndex = offset
    const token = TOKEN.exec(text)?.[0]
    if (token === undefined) return offset
    const closer = closers.at(-1)
    if (token === closer && (expected === ',' || previous === '[' || previous === '{')) {
      closers.pop()
      expected = ','
    } else if (expected === 'value' && (token === '[' || token === '{')) {
      closers.push(token === '[' ? ']' : '}')
      expected = token === '[' ? 'value' : 'key'
    } else if (expected === 'value' && !']}:,'.includes(token)) expected = ','
    else if (expected === 'key' && token.startsWith('"')) expected = ':'
    else if (expected === ':' && token === ':') expected = 'value'
    else if (expected === ',' && token === ',' && closer) expected = closer === ']' ? 'value' : 'key'
    else return offset
    previous = token
  }
}

/** Whether an object in valid JSON repeats a field, of which `JSON.parse` returns only the last. */
export function hasRepeatedField(text: string): boolean {
  const countFields = (json: string): number =>
    [...json.replace(new RegExp(STRING, 'g'), '').matchAll(/:/g)].length
  return countFields(text) !== countFields(JSON.stringify(JSON.parse(text)))
}
