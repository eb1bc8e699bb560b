// The files of the directory `runner`, compiled into the program.
#include "CAnsible.h"

// #embed is C23; clang has it in every mode.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct {
    const char *path;
    const unsigned char *text;
} files[] = {
    {"ansible.cfg", (const unsigned char[]){
#embed "runner/ansible.cfg" suffix(, 0)
    }},
    {"python.sh", (const unsigned char[]){
#embed "runner/python.sh" suffix(, 0)
    }},
    {"program.sh", (const unsigned char[]){
#embed "runner/program.sh" suffix(, 0)
    }},
    {"main.py", (const unsigned char[]){
#embed "runner/main.py" suffix(, 0)
    }},
    {"layout.py", (const unsigned char[]){
#embed "runner/layout.py" suffix(, 0)
    }},
    {"isolation.py", (const unsigned char[]){
#embed "runner/isolation.py" suffix(, 0)
    }},
    {"play.py", (const unsigned char[]){
#embed "runner/play.py" suffix(, 0)
    }},
    {"module.py", (const unsigned char[]){
#embed "runner/module.py" suffix(, 0)
    }},
    {"legacy.py", (const unsigned char[]){
#embed "runner/legacy.py" suffix(, 0)
    }},
    {"debian.py", (const unsigned char[]){
#embed "runner/debian.py" suffix(, 0)
    }},
    {"connection/stage.py", (const unsigned char[]){
#embed "runner/connection/stage.py" suffix(, 0)
    }},
    {"callback/stage_log.py", (const unsigned char[]){
#embed "runner/callback/stage_log.py" suffix(, 0)
    }},
    {"filter/legacy_tests.py", (const unsigned char[]){
#embed "runner/filter/legacy_tests.py" suffix(, 0)
    }},
};

int ansible_runner_count(void) { return sizeof files / sizeof *files; }

const char *ansible_runner_path(int index) { return files[index].path; }

const char *ansible_runner_text(int index) { return (const char *)files[index].text; }
