// What Swift sees of libyaml, with two fixes that libyaml has upstream and its release 0.2.5 lacks.
#pragma once
#include <yaml.h>

// The lists and mappings that the scanner has open; it may be up to 1,024 characters ahead of the last event.
// Its time per token grows with this number, and 0.2.5 sets no limit.
static inline long weft_yaml_scanner_depth(const yaml_parser_t *parser) {
    return (parser->indents.top - parser->indents.start) + parser->flow_level;
}

// yaml_parser_parse. In `[?]`, 0.2.5 consumes the bracket with the empty key, so that the list never ends: the token is
// put back. With a libyaml that leaves the bracket alone, the condition is never true.
static inline int weft_yaml_parse(yaml_parser_t *parser, yaml_event_t *event) {
    if (!yaml_parser_parse(parser, event)) return 0;
    if (event->type == YAML_SCALAR_EVENT && parser->state == YAML_PARSE_FLOW_SEQUENCE_ENTRY_MAPPING_VALUE_STATE
        && parser->tokens.head > parser->tokens.start && parser->tokens.head[-1].type == YAML_FLOW_SEQUENCE_END_TOKEN) {
        parser->tokens.head--;
        parser->tokens_parsed--;
        parser->token_available = 1;
        event->start_mark = event->end_mark = parser->tokens.head->start_mark;
    }
    return 1;
}
