// A hosted DA node has its key in the login, the path or the query of its address.

const url = /\b((?:https?|wss?):\/\/)([^\s/?#"]*@)?([^\s/?#"]*)([/?](?:\\u\w{4}|[^\s"\\])+)?/gi

/** The text with only the scheme and the host of each URL, and evha's own user name. */
export const withoutAddressKeys = (text: string): string =>
  text.replace(url, (_, scheme: string, login: string | undefined, host: string, rest?: string) =>
    [scheme, login === 'poll@' ? login : login && '[redacted]@', host, rest && `${rest[0]}[redacted]`].join(
      '',
    ),
  )
