# shellcheck shell=sh
# shellcheck disable=SC2034 # The scripts that include this file read the variables.
# What is known of a file: `INODE:CTIME:MTIME:SIZE BLOCKS PATH`, tabs between.
file_format='%i:%C@:%T@:%s\t%b\t%p\n'
# What a file takes on the disk, at most its size. As text: from 2 GiB on mawk prints a number rounded, or cut off.
data_bytes_awk='function dataBytes(blocks, size) { return sprintf("%.0f", blocks * 512 < size + 0 ? blocks * 512 : size) }'
