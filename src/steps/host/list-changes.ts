import { type Command, reads, script } from '../../base/command.ts'
import { differingText } from './kept-list.ts'
import { dataBytesText, fileFormat, leaveOutText } from './list-files.ts'
import { listingBytesMax, type Marks } from './manifest.ts'
import type { Tree } from './tree.ts'

/**
 * Prints `= ID` and what has changed since the list with that id: files that are new or changed, without a digest, and `- PATH` for each
 * that is gone. Tables are compared by name alone, because the database writes each of them once. A store that rested is not
 * walked at all: a table that comes or goes changes the time of its directory. Exits with 1 if the host keeps another list.
 */
export const listChanges = (tree: Tree, marks: Marks, since: string): Command =>
  reads(
    `list what has changed in ${tree.what}`,
    script(`${listChangesText}\nlist_changes "$@"`, ...changesWords(tree, marks, since)),
    { outputBytesMax: listingBytesMax },
  )

/** Arguments of the shell function `list_changes`. */
export const changesWords = (tree: Tree, { file }: Marks, since: string): string[] => [
  tree.root,
  tree.dir,
  tree.leftOut.join(' '),
  file,
  since,
]

export const listChangesText = `
${differingText}
list_changes() (
  root=$1 dir=$2 out=$3 marks=$4 since=$5
  cd "$root"
  ${leaveOutText}
  export LC_ALL=C since format='${fileFormat}'
  as_now() {
    echo "# $since"
    cut -s -f 3- "$marks.rest" | xargs -d '\\n' -r sh -c 'exec find "$@" -maxdepth 0 -printf "$format"' sh 2> /dev/null
  }
  if [ -s "$marks.rest" ] && as_now | cmp -s - "$marks.rest"; then
    echo "= $since"
    exit 0
  fi
  read -r id < "$marks.told" && [ "$id" = "# $since" ] && lines=$(differing "$marks.told") || exit 1
  set -f
  IFS='
' new=
  { for line in $lines; do
      case $line in '> '*) new=$new$IFS\${line#> } ;; *) printf '%s\\n' "$line" ;; esac
    done
    { [ -z "$new" ] || find $new '(' "$@" ')' -prune -o -type f -printf "$format"; } && echo end
  } |
  awk -F '\\t' '${dataBytesText}
    $0 == "end" { isWhole = 1; next }
    /^< / { old[substr($0, 3)]; next }
    { line[++n] = $0 }
    END {
      if (!isWhole) exit 1
      print "= " ENVIRON["since"]
      for (k = 1; k <= n; k++) {
        split(line[k], file, "\\t"); split(file[1], at, ":")
        now[file[3]]
        if (!(line[k] in old)) print at[4] "\\t" dataBytes(file[2], at[4]) "\\tunread\\t" at[3] "\\t" file[3]
      }
      for (gone in old) { if (split(gone, file, "\\t") == 3) gone = file[3]; if (!(gone in now)) print "-\\t" gone }
    }
  '
)`.trim()
