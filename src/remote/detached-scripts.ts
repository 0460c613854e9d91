import { quote } from '../base/quote.ts'
import { shellProgram, withLibraries } from '../base/shell-files.ts'

// These scripts check each failure themselves, so they run without the `set -e` of `sh`.
export const startScript = `job=${quote(shellProgram('run-job.sh').text)}\n${shellProgram('start-job.sh').text}`
/** $1 run directory, $2 how many bytes of output to print. */
export const statusScript = withLibraries('. detached-job.sh\ntell "$1" "$2"')
export const killScript = shellProgram('kill-job.sh').text
