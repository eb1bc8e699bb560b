// The scripts that run Ansible inside a stage.
#pragma once

int ansible_runner_count(void);

/// Relative to the directory `runner`. `index` is below the count.
const char *_Nonnull ansible_runner_path(int index);

const char *_Nonnull ansible_runner_text(int index);
