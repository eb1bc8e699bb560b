FROM registry.test/base
COPY --from=registry.test/single-arm64 /platform /copied
