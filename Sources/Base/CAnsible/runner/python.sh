#!/bin/sh
# Starts the host's Python through its own loader, with options in place of variables: tasks inherit the environment.
# What the image preloads is built for the image's libc; isolation.py puts the variable back.
if [ -n "${LD_PRELOAD-}" ]; then
    export WEFT_LD_PRELOAD="$LD_PRELOAD"
    unset LD_PRELOAD
fi
exec /.werf/ansible/lib/ld.so --inhibit-cache --library-path /.werf/ansible/lib \
    /.werf/ansible/python/bin/python3 -I -S -B -X utf8 /.werf/ansible/runner/main.py "$@"
