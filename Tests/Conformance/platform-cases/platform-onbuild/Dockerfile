FROM --platform=$BUILDPLATFORM registry.test/onbuild AS build
FROM registry.test/onbuild
COPY --from=build /triggered /triggered-on-build-platform
ONBUILD RUN uname -m
