#!/bin/sh
# Starts the host's program that this script is linked as, through the host's loader.
unset LD_PRELOAD
# gpg handles public keys without its agent, which is not mounted.
if [ "${0##*/}" = gpg ]; then set -- --no-autostart "$@"; fi
exec /.werf/ansible/lib/ld.so --inhibit-cache --library-path /.werf/ansible/lib "/.werf/ansible/programs/${0##*/}" "$@"
