FROM registry.test/base
COPY note /
