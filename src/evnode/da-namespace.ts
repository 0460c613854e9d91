import { hash } from 'node:crypto'

/**
 * The 29 bytes (hex, without 0x) that the node makes of a `da.namespace`: version 0, 18 zero bytes, then ten bytes of
 * the name's sha256. GetNamespace of a running node returns the same (node.md: DA namespace).
 */
export function namespaceHexOf(name: string): string {
  return '00'.repeat(19) + hash('sha256', name).slice(0, 20)
}

/** The keys of evnode.yaml that name a namespace. */
export const namespaceKeys = {
  header: 'da.namespace',
  data: 'da.data_namespace',
  forced: 'da.forced_inclusion_namespace',
} as const
