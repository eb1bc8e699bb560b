FROM --platform=linux/arm64/v8 registry.test/base AS v8
LABEL stage=v8
FROM --platform=linux/arm registry.test/base AS arm
LABEL stage=arm
FROM --platform=Linux/X86-64 registry.test/base AS capitals
LABEL stage=capitals
FROM registry.test/base
ARG TARGETPLATFORM TARGETARCH TARGETVARIANT
RUN echo "$TARGETPLATFORM,$TARGETARCH,$TARGETVARIANT" > /out
COPY --from=v8 /platform /v8
COPY --from=arm /platform /arm
COPY --from=capitals /platform /capitals
