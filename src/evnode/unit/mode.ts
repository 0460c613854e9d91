/** A flag or a variable whose secret value stands in the unit itself. A DA address may have a key. */
const secret =
  /--?(?:(?:evnode|rollkit)\.da\.auth_token|evm\.jwt-secret)["']?[= \\\n]+["']?[^$\s"'\\]|da\.address["']?[= \\\n]+["']?\w+:\/\/(?:(?!poll@)[^/?\s]*@|[^/?\s]+[/?]+\w)|^\s*Environment=.*(?:TOKEN|SECRET|PASS|KEY)\w*=/im

/** The mode of a unit's file: only root reads one with a secret. */
export const unitMode = (text: string): number => (secret.test(text) ? 0o600 : 0o644)
