FROM registry.test/base
