/** Reads the output of a script as lines of a label and a value; '' for a missing label. */
export function labelledLines(text: string): (label: string) => string {
  const lines = text.split('\n')
  return (label) =>
    lines
      .find((line) => line.startsWith(`${label} `))
      ?.slice(label.length + 1)
      .trim() ?? ''
}
