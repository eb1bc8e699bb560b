// What a new process does between its creation and exec.
#pragma once
#include <sys/types.h>

/// Executes the program, or writes errno to `failure` and exits. Unless `parent` is 0, the program is killed when the thread
/// of that process that is its parent ends.
_Noreturn void linux_become(const char *const arguments[], const char *const environment[], const int streams[3],
                            pid_t parent, int own_group, int failure);
