FROM --platform=linux/arm/v7 registry.test/base
RUN uname -m > /machine
