/** The libraries that few visits need. They are an asset of their own, which `load-extras.ts` loads. */
export { phraseOf, secretOf } from '@cairn/client'
export { default as encodeQR } from 'qr'
