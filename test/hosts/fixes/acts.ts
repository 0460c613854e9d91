// What an operator, or a fault, does on the test hosts.
import { type Act, on, withKeys } from '../../fixes.ts'
import { unit } from '../found-chain.ts'
import { addressOf } from '../hosts.ts'
import { home } from '../worlds.ts'

export const binary = '/usr/local/bin/testapp'
export const config = `${home}/config/evnode.yaml`
export const signer = `${home}/config/signer.json`
export const daUrl = `http://${addressOf('da')}:7980`

export const configures =
  (host: string, changes: Readonly<Record<string, unknown>>): Act =>
  async (site, fix) => {
    const { stdout } = await site.on(host, `cat ${config}`)
    await on(host, `cat > ${config}`, withKeys(stdout, changes))(site, fix)
  }

export const editsUnit = (host: string, sed: string, path = unit): Act =>
  on(host, `sed -i '${sed}' ${path}; systemctl daemon-reload`)

export const addsLine = (section: 'Unit' | 'Service', line: string, host = 'node-1'): Act =>
  editsUnit(host, `/^\\[${section}\\]/a ${line}`)

export const dropsLine = (start: string, host = 'node-1'): Act => editsUnit(host, `\\#^${start}#d`)

/** With owner and mode. */
export const copies =
  (path: string, from: string, to: string): Act =>
  async (site, fix) => {
    const { stdout } = await site.on(from, `tar -cP ${path} | base64`)
    await on(to, 'base64 -d | tar -xpP', stdout)(site, fix)
  }

/** Puts a shell script in the place of a program; `umount` takes it away. */
export const covers = (host: string, path: string, body: string): Act =>
  on(host, `f=$(mktemp -p /opt); cat > $f; chmod 755 $f; mount --bind $f ${path}`, `#!/bin/sh\n${body}\n`)

export const firewall = (verb: 'add' | 'del', from: string, to: string, port: number): Act =>
  on(from, `ip rule ${verb} to ${addressOf(to)} ipproto tcp dport ${port} prohibit`)

/** How a front answers one method; it passes everything else on. */
interface Manner {
  readonly method?: string
  readonly answer?: object
  readonly status?: number
  readonly delayMs?: number
}

const frontProgram = (port: number, target: string, manner: Manner) => `const http = require('node:http')
const { method, answer, status = 200, delayMs = 0 } = ${JSON.stringify(manner)}
http.createServer(async (asked, back) => {
  const body = await require('node:stream/consumers').text(asked)
  await new Promise((wake) => setTimeout(wake, delayMs))
  if (body.includes(method)) return back.writeHead(status).end(JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(body).id, ...answer }))
  http.request('${target}' + asked.url, { method: asked.method, headers: asked.headers }, (said) => said.pipe(back.writeHead(said.statusCode)))
    .on('error', () => back.destroy()).end(body)
}).listen(${port}, '0.0.0.0')`

/** Starts, or starts again, a JSON-RPC server that stands for another DA node, client or node. */
export const front = (host: string, port: number, manner: Manner = {}, target = daUrl): Act =>
  on(
    host,
    `cat > /opt/front-${port}.cjs
systemctl restart front-${port} 2>/dev/null || systemd-run -q --unit=front-${port} /opt/evha/node /opt/front-${port}.cjs
until ss -Hltn 'sport = :${port}' | grep -q .; do sleep 0.1; done`,
    frontProgram(port, target, manner),
  )
