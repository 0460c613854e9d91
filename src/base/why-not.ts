/**
 * The result of a reading or a wait that got no value, or of an action that failed; one without a value gives null when it
 * succeeds. The caller decides whether to go on, wait longer, or fail.
 */
export class WhyNot {
  readonly why: string

  constructor(why: string) {
    this.why = why
  }
}
