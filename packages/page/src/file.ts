/** Static asset of the web UI. */

export interface PageFile {
  /** The name in the URL: `index.html`, `main.js`, `main.css`. */
  readonly name: string
  readonly type: string
  readonly text: string
}
