/** The entry point of the published CLI, as one file, because each further module delays every command. */
import { type BuildOptions, build, type Plugin } from 'esbuild'

/** @param main the name of the file beside it that has `cli/src/main.ts` */
export async function bundleLauncher(options: BuildOptions, main: string) {
  const externalMain: Plugin = {
    name: 'external main',
    setup({ onResolve }) {
      onResolve({ filter: /^\.\/main\.ts$/ }, () => ({ path: `./${main}`, external: true }))
    }
  }
  const { outputFiles, metafile } = await build({
    ...options,
    entryPoints: ['packages/cli/src/launch.ts'],
    splitting: false,
    banner: {},
    plugins: [externalMain, ...(options.plugins ?? [])],
    write: false,
    metafile: true
  })
  return { text: outputFiles[0]?.text ?? '', metafile }
}
