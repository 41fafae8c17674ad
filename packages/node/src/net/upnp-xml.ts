/** The XML documents of UPnP. Any device on the LAN may have sent them, so their size is limited. */

/** A device description has a few kilobytes, and a SOAP response a few hundred bytes. */
const DOCUMENT_BYTES_MAX = 64 * 1024

/** @throws if the device does not answer before the request's signal aborts, or answers too much */
export async function fetchDocument(
  url: URL,
  request: RequestInit & { signal: AbortSignal }
): Promise<{ ok: boolean; xml: string }> {
  // With `redirect: 'error'`, the timeout would be lost in a garbage collection.
  const response = await fetch(url, { ...request, redirect: 'manual' })
  let xml = ''
  for await (const chunk of response.body ?? []) {
    xml += Buffer.from(chunk).toString('latin1')
    if (xml.length > DOCUMENT_BYTES_MAX) throw new Error(`the response from ${url} is too long`)
  }
  return { ok: response.ok, xml }
}

/** The text of the first element with this name, in any namespace. */
export function textIn(xml: string, element: string): string | undefined {
  const text = new RegExp(`<(?:\\w+:)?${element}(?:\\s[^<>]*)?>([^<]*)<`).exec(xml)?.[1]
  return text?.trim().replaceAll('&amp;', '&')
}

export function numberIn(xml: string, element: string): number | undefined {
  const text = textIn(xml, element) ?? ''
  return /^\d{1,5}$/.test(text) ? Number(text) : undefined
}
