export const shortHash = (base64: string) => {
  const hex = Buffer.from(base64, 'base64').toString('hex')
  return `0x${hex.slice(0, 4)}…${hex.slice(-2)}`
}
