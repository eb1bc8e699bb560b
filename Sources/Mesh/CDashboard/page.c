// The files of the directory `page`, compiled into the program.
#include "CDashboard.h"

#include <string.h>

// #embed is C23; clang has it in every mode.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
    {"index.html", (const unsigned char[]){
#embed "page/index.html" suffix(, 0)
    }},
    {"style.css", (const unsigned char[]){
#embed "page/style.css" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
#embed "page/icon.svg" suffix(, 0)
    }},
    {"api.js", (const unsigned char[]){
#embed "page/api.js" suffix(, 0)
    }},
    {"bake.js", (const unsigned char[]){
#embed "page/bake.js" suffix(, 0)
    }},
    {"build.js", (const unsigned char[]){
#embed "page/build.js" suffix(, 0)
    }},
    {"charts.js", (const unsigned char[]){
#embed "page/charts.js" suffix(, 0)
    }},
    {"dom.js", (const unsigned char[]){
#embed "page/dom.js" suffix(, 0)
    }},
    {"format.js", (const unsigned char[]){
#embed "page/format.js" suffix(, 0)
    }},
    {"graph.js", (const unsigned char[]){
#embed "page/graph.js" suffix(, 0)
    }},
    {"list.js", (const unsigned char[]){
#embed "page/list.js" suffix(, 0)
    }},
    {"log.js", (const unsigned char[]){
#embed "page/log.js" suffix(, 0)
    }},
    {"logstore.js", (const unsigned char[]){
#embed "page/logstore.js" suffix(, 0)
    }},
    {"main.js", (const unsigned char[]){
#embed "page/main.js" suffix(, 0)
    }},
    {"model.js", (const unsigned char[]){
#embed "page/model.js" suffix(, 0)
    }},
    {"overview.js", (const unsigned char[]){
#embed "page/overview.js" suffix(, 0)
    }},
    {"records.js", (const unsigned char[]){
#embed "page/records.js" suffix(, 0)
    }},
    {"stages.js", (const unsigned char[]){
#embed "page/stages.js" suffix(, 0)
    }},
    {"timeline.js", (const unsigned char[]){
#embed "page/timeline.js" suffix(, 0)
    }},
    {"usage.js", (const unsigned char[]){
#embed "page/usage.js" suffix(, 0)
    }},
};

const char *dashboard_file(const char *name) {
    for (size_t index = 0; index < sizeof files / sizeof *files; index++) {
        if (strcmp(files[index].name, name) == 0) return (const char *)files[index].text;
    }
    return NULL;
}
