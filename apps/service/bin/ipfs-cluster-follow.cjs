#!/usr/bin/env node
'use strict'

// Both programs are in one bundle. The name of this file selects the program.
require('./ipfs-cluster-service.cjs')
