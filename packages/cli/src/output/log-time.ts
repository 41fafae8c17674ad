/** The time on a line of a node's log, in UTC: at the start of a text line, or as a field of a JSON line. */

const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+Z /gm
const JSON_LINE = /^\{"v":\d+,.*\}$/s

/** Adds the time to every line that is not empty. */
export function withTime(text: string, at = new Date()): string {
  const time = at.toISOString()
  const timed = (line: string): string =>
    JSON_LINE.test(line) ? `${line.slice(0, -1)},"time":"${time}"}` : `${time} ${line}`
  return text.replace(/[^\n]+/g, timed)
}

/** Removes the times from text lines. */
export function withoutTime(text: string): string {
  return text.replace(TIME, '')
}
