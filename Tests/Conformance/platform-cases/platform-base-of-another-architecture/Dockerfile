FROM registry.test/single-arm64
COPY note /
