/**
 * The node's thumbnail thread. It turns one JPEG, PNG or WebP file into a small square JPEG, and exits, which
 * frees the decoder's memory. It is bundled with its codecs as one script, like the assets of the web UI.
 */
import { parentPort, workerData } from 'node:worker_threads'
import jpegDecoder from '@jsquash/jpeg/codec/dec/mozjpeg_dec.wasm'
import jpegEncoder from '@jsquash/jpeg/codec/enc/mozjpeg_enc.wasm'
import decodeJpeg, { init as initJpeg } from '@jsquash/jpeg/decode.js'
import encodeJpeg, { init as initEncoder } from '@jsquash/jpeg/encode.js'
import pngDecoder from '@jsquash/png/codec/pkg/squoosh_png_bg.wasm'
import decodePng, { init as initPng } from '@jsquash/png/decode.js'
import webpDecoder from '@jsquash/webp/codec/dec/webp_dec.wasm'
import decodeWebp, { init as initWebp } from '@jsquash/webp/decode.js'
import { imageMeta } from 'image-meta'
import { squareOf, THUMBNAIL_QUALITY } from './text/thumbnail.ts'

/** Decoding takes about eight bytes for each pixel. Phones save up to 24.5 million by default. */
const PIXELS_MAX = 25_000_000

interface Decoder {
  wasm: Uint8Array<ArrayBuffer>
  init(module: WebAssembly.Module): Promise<void>
  decode(file: ArrayBuffer): Promise<Parameters<typeof squareOf>[0]>
}

const DECODERS: Record<string, Decoder> = {
  jpg: { wasm: jpegDecoder, init: (module) => initJpeg({ module }), decode: decodeJpeg },
  png: { wasm: pngDecoder, init: (module) => initPng({ module }), decode: decodePng },
  // This library accepts a compiled module, although its declarations do not say so.
  webp: { wasm: webpDecoder, init: (module) => initWebp(module as never), decode: decodeWebp }
}

async function thumbnailOf(file: ArrayBuffer): Promise<ArrayBuffer> {
  const { type = '', width = 0, height = 0, orientation } = imageMeta(new Uint8Array(file))
  const decoder = DECODERS[type]
  if (decoder === undefined) throw new Error('it is not a JPEG, PNG or WebP image')
  if (width * height > PIXELS_MAX) throw new Error(`it has more than ${PIXELS_MAX} pixels`)
  await decoder.init(new WebAssembly.Module(decoder.wasm))
  await initEncoder({ module: new WebAssembly.Module(jpegEncoder) })
  const square = squareOf(await decoder.decode(file), orientation)
  return await encodeJpeg(square, { quality: THUMBNAIL_QUALITY })
}

thumbnailOf(workerData).then(
  (jpeg) => parentPort?.postMessage({ jpeg }),
  (error: Error) => parentPort?.postMessage({ refusal: error.message ?? 'it is damaged' })
)
