/** The names of the files in its config directory. */
export const fileNames = {
  config: 'evnode.yaml',
  genesis: 'genesis.json',
  signer: 'signer.json',
  nodeKey: 'node_key.json',
} as const

/** The default `db_path`, in the home. */
export const dataDirName = 'data'

/** The files in a node's home (node.md: Home). */
export const homeFiles = (home: string) => ({
  configDir: `${home}/config`,
  /** The databases, with the node's default `db_path`. */
  data: `${home}/${dataDirName}`,
  config: `${home}/config/${fileNames.config}`,
  genesis: `${home}/config/${fileNames.genesis}`,
  signer: `${home}/config/${fileNames.signer}`,
  /** Never copied, because two nodes with the same one have the same peer id. */
  nodeKey: `${home}/config/${fileNames.nodeKey}`,
})

/** The public part of a signer.json for `readSigner`, from the output of public-key.sh. */
export const signerOfPublicKey = (publicKey: string) => JSON.stringify({ pub_key: publicKey })

export interface InitNode {
  readonly binary: string
  /** An empty directory, because `init` rewrites the configuration of a home in use (node.md: Init). */
  readonly home: string
  readonly chain: string
  readonly passphraseFile?: string
  /** The settings of a KMS that holds the key. */
  readonly signsByKms?: Readonly<Record<string, string>>
}

/** The node's own `init`, which makes new files in a home, with a node key. Without a passphrase or a KMS it makes no signer. */
export function initArgv({
  binary,
  home,
  chain,
  passphraseFile,
  signsByKms,
}: InitNode): readonly [string, ...string[]] {
  return [
    binary,
    'init',
    '--home',
    home,
    '--chain_id',
    chain,
    `--evnode.node.aggregator=${(passphraseFile ?? signsByKms) !== undefined}`,
    ...Object.entries(signsByKms ?? {}).map(([key, value]) => `--evnode.${key}=${value}`),
    ...(passphraseFile === undefined ? [] : ['--evnode.signer.passphrase_file', passphraseFile]),
  ]
}
