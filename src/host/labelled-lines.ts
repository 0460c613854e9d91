/** Reads the output of a script as lines of a label and a value; gives the values of all lines with a label. */
export function everyLabelled(text: string): (label: string) => string[] {
  const lines = text.split('\n')
  return (label) =>
    lines.filter((line) => line.startsWith(`${label} `)).map((line) => line.slice(label.length + 1))
}

/** The first value of a label; '' for a missing label. */
export function labelledLines(text: string): (label: string) => string {
  const all = everyLabelled(text)
  return (label) => all(label)[0]?.trim() ?? ''
}

/** The entries of a process's cmdline or environ, from their base64. */
export const processEntries = (base64: string): string[] =>
  Buffer.from(base64, 'base64').toString('utf8').split('\0').slice(0, -1)
