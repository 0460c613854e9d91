#!/bin/sh
# Installs the guard of a member, and starts it beside a running node. The drop-in comes last: a host that cannot filter keeps its unit as it was.
# The program comes on the standard input.
set -eu
guard=$1 program=$2 unitFile=$3 unitText=$4 dropIn=$5 dropInText=$6 values=$7 valuesText=$8
exemptions=$9 member=${10} hasClient=${11} spare=${12}
. atomic-write.sh
. install-packages.sh
. needrestart.sh
programText=$(cat)
has() { [ -e "$1" ] && [ "$(cat "$1")" = "$2" ]; }
PATH=$PATH:/usr/sbin:/sbin
for unit in "$member" "$guard" $(helper_units "${unitFile%/*}/$member") $([ -z "$hasClient" ] || client_units); do exempt "$exemptions" "$unit"; done
for tool in iptables curl; do
  command -v "$tool" >/dev/null || install_packages "$tool"
done
# The guard can do without it until a blob must be verified, and `check` names that.
command -v openssl >/dev/null || install_packages openssl || :
if has "$program" "$programText" && has "$values" "$valuesText" && has "$unitFile" "$unitText" && has "$dropIn" "$dropInText" &&
  has "$spare" "$dropInText"; then
  systemctl start "$guard"
  exit 0
fi
umask 022
mkdir -p "${program%/*}"
write_atomic "$values" "$valuesText"
write_atomic "$program" "$programText"
write_atomic "$unitFile" "$unitText"
systemctl daemon-reload
if ! systemctl restart "$guard"; then
  systemctl stop "$guard"
  echo "the guard of a member does not start; iptables needs the kernel's modules xt_string and xt_length, on RHEL 10 from kernel-modules-extra. See: journalctl -u $guard" >&2
  exit 1
fi
mkdir -p "${dropIn%/*}"
sync "${program%/*}" "${program%/*/*}" "${program%/*/*/*}"
write_atomic "$spare" "$dropInText"
write_atomic "$dropIn" "$dropInText"
sync "${spare%/*}" "${dropIn%/*}" "${unitFile%/*}"
systemctl daemon-reload
# Releases up to 0.8.0 kept these beside the drop-in.
rm -f "${dropIn%/*}/${program##*/}" "${dropIn%/*}/${values##*/}"
