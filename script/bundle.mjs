// Makes dist from src and lab: a few files in place of hundreds, because each start of evha would find, read and compile every one of them.
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { build } from 'esbuild'

const top = join(import.meta.dirname, '..')
process.chdir(top)

/** What is started by its path, or imported by it. */
const entryPoints = [
  'src/cli/main',
  'lab/daemon',
  'lab/da/da',
  'lab/execution/main',
  'lab/proxy/main',
  'lab/users/main',
  'lab/standin/main',
  'lab/standin/evm',
].map((name) => ({ in: `${name}.ts`, out: name.replace(/^src\//, '') }))

rmSync('dist', { recursive: true, force: true })
const { metafile } = await build({
  entryPoints,
  metafile: true,
  outdir: 'dist',
  bundle: true,
  splitting: true,
  // One level below dist, as the modules that look for files beside themselves.
  chunkNames: 'chunks/[name]-[hash]',
  platform: 'node',
  format: 'esm',
  target: 'node20',
  // One looks for its native parts beside itself, the other starts a thread of its own.
  external: ['ssh2', 'pino'],
  // ES modules have no `require`, and some of the packages ask for it.
  banner: {
    js: "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);",
  },
  logLevel: 'warning',
})

/** The licence of a package in the bundle. Most licences ask that their text goes with each copy. */
function noticeOf(dir) {
  const { name, version } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'))
  const files = readdirSync(dir).filter((file) => /^(licen[sc]e|notice|copying)/i.test(file))
  if (files.length === 0) throw new Error(`${name} has no licence file, so evha cannot bundle it`)
  return [
    `===== ${name} ${version} =====`,
    ...files.map((file) => readFileSync(join(dir, file), 'utf8')),
  ].join('\n\n')
}
const bundled = Object.keys(metafile.inputs).flatMap(
  (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
)
writeFileSync(join('dist', 'THIRD-PARTY-NOTICES.txt'), [...new Set(bundled)].sort().map(noticeOf).join('\n'))

// src/base/shell-files.ts finds them by name.
for (const path of readdirSync('src', { recursive: true }).filter((one) => /\.(sh|zsh|fish|lua)$/.test(one)))
  cpSync(join('src', path), join('dist', 'shell', basename(path)))

// src/run/version.ts adds it to the version. A copy without its history has no commit.
const git = (...args) => spawnSync('git', args, { encoding: 'utf8' }).stdout?.trim() ?? ''
const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
const commit = existsSync('.git') ? git('rev-parse', '--short=7', 'HEAD') : ''
// The subject marks a release, because a push or a fetch of a branch can leave its tags behind.
if (commit !== '' && git('log', '-1', '--no-show-signature', '--format=%s') !== `Release ${version}`)
  writeFileSync(join('dist', 'commit'), `${commit}\n`)

const program = join('dist', 'cli', 'main.js')
chmodSync(program, 0o755)
// npm lays it where `man evha` finds it.
writeFileSync(join('dist', 'evha.1'), execFileSync(process.execPath, [program, 'man']))
