FROM --platform=linux/arm64 registry.test/base AS fill
RUN --mount=type=cache,target=/shared touch "/shared/from-$(uname -m)" /filled
FROM registry.test/base
COPY --from=fill /filled /
RUN --mount=type=cache,target=/shared ls /shared > /out
