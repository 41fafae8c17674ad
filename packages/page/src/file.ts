/** Static asset of the web UI. */

export interface PageFile {
  /** As the page itself asks for it: `index.html`, `main.js`, `main.css`. */
  readonly name: string
  readonly type: string
  readonly text: string
}
