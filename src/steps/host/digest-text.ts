/** A large file is read for its digest in parts of this size. */
export const partBytes = 64 * 1024 * 1024
