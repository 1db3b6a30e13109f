apiVersion: v2
name: small-nats
description: Three servers in the shape of the official chart, with those of its values that the tests use.
version: 1.0.0
