/** The two applications of the node: the test application's key-value chain, and the one that drives an execution client. */
export type App = 'testapp' | 'evm'

/** The database in `db_path` (node.md: Home). */
export const databaseOf: Readonly<Record<App, string>> = { testapp: 'testapp', evm: 'evm-single' }
