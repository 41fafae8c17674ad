/** AES-GCM in JavaScript. A dynamic import of the library itself would bundle all its other modes too. */
export { gcm } from '@noble/ciphers/aes.js'
