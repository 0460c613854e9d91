import { type Command, changes, script } from '../../base/command.ts'
import type { Marks } from './manifest.ts'

/**
 * Begins the marks of a run with those of the run before it, whose directory lies beside its own. Only digests of finished files
 * are kept, and only of this boot. A list uses one if the file still has its inode, size and time.
 */
export const keepEarlierDigests = ({ file }: Pick<Marks, 'file'>): Command =>
  changes(
    'keep the digests that an earlier run has noted, if there was one',
    script(
      `marks=$1 newest=
[ ! -e "$marks" ] || exit 0
for one in "\${marks%/*/*}"/*/"\${marks##*/}"; do
  if [ -f "$one" ] && { [ -z "$newest" ] || [ "$one" -nt "$newest" ]; }; then newest=$one; fi
done
[ -n "$newest" ] || exit 0
read -r boot < /proc/sys/kernel/random/boot_id
mkdir -p "\${marks%/*}"
grep -a "^w.*$boot\\$" "$newest" > "$marks.earlier" || [ $? = 1 ]
mv -f "$marks.earlier" "$marks"`,
      file,
    ),
  )
